import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCrypto, createSystemClock } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { afterEach, beforeEach, expect, it } from 'vitest'
import {
  BEGINNING,
  type SignedGenesis,
  isBehind,
  isOfNetwork,
  PLEDGE,
  verifySignedGenesis,
} from '../../src/component/signed-genesis.ts'
import { Bootstrap } from '../../src/component/bootstrap.ts'
import type { Card } from '../../src/component/peer-rpc.ts'
import { NOTHING_RESOLVED } from '../../src/component/decided-state.ts'
import { MEMBERS_MAX } from '../../src/constants.ts'
import { type Author, sign } from '../../src/core/signed.ts'
import { checkLineage, foundLog } from '../../src/documents.ts'
import { encode } from '../../src/wire.ts'
import {
  ADMITTED_AT,
  authorOf,
  networkOfFour,
  type PaperNetwork,
  seatOf,
  stateBy,
} from './network-kit.ts'

let net: PaperNetwork
let folder: string
/** What other nodes answer. */
let shown: SignedGenesis
const cards = new Map<NodeId, Card>()

beforeEach(async () => {
  net = await networkOfFour()
  folder = mkdtempSync(join(tmpdir(), 'founding-'))
  cards.clear()
})
afterEach(() => rmSync(folder, { recursive: true }))

function charterOf(
  founders: readonly Author[],
  { generation = 1, resolved = NOTHING_RESOLVED, lateMs = 9_000 } = {},
): SignedGenesis {
  const genesis = foundLog({
    name: net.state.network,
    founders: founders.map(seatOf),
    foundedAt: ADMITTED_AT * 1_000 + lateMs,
    data: encode(BEGINNING, { generation, resolved }),
  })
  const { log } = checkLineage({ genesis, changes: [] })
  return { genesis, pledges: founders.map((one) => sign(one, PLEDGE, log)) }
}

const idOf = ({ pledges }: SignedGenesis): string => pledges[0]!.body

async function started(): Promise<Bootstrap> {
  const { membership, state, all } = net
  const founding: Bootstrap = new Bootstrap({
    context: {
      clock: createSystemClock(),
      signer: all[0].signer,
      membership,
      folder,
      audit: { append() {} },
    },
    state,
    lobby: { cards, doubt() {}, ask: <Answer>() => Promise.resolve(shown as Answer) },
    keys: { open: () => expect.unreachable() },
    followed: () =>
      founding.adopted && {
        deciders: all.map(({ node }) => node),
        resolved: NOTHING_RESOLVED,
        lastState: () => expect.unreachable(),
      },
  })
  await founding.load()
  return founding
}

async function hear(
  founding: Bootstrap,
  { node }: Author,
  charter: SignedGenesis,
): Promise<string | undefined> {
  shown = charter
  cards.set(node, { log: idOf(charter), height: 0, seat: undefined, approved: [], rejected: [] })
  await founding.learn(node)
  return founding.adopted?.log
}

it('signs one genesis, also after a restart', async () => {
  const [one, other] = [charterOf(net.all), charterOf(net.all, { lateMs: 1 })]
  for (const { genesis } of [one, other]) {
    expect(idOf((await (await started()).pledge(genesis, net.all[1].node))!)).toBe(idOf(one))
  }
})

it('signs none with other founders, a policy, a later generation or a time ahead', async () => {
  const founding = await started()
  for (const { genesis } of [
    charterOf(net.all.slice(0, 3)),
    charterOf([...net.all, authorOf()]),
    charterOf(net.all, { resolved: { ...NOTHING_RESOLVED, policies: [['tasks.liars', '9']] } }),
    charterOf(net.all, { generation: 2 }),
    charterOf(net.all, { lateMs: Date.now() }),
  ]) {
    expect(await founding.pledge(genesis, net.all[1].node)).toBeUndefined()
  }
})

it('founds with the first 31 of 32 full nodes', async () => {
  const more = Array.from({ length: MEMBERS_MAX - 3 }, () => authorOf())
  for (const { signer } of more)
    stateBy(net.state, net.all[0], { kind: 'authority-added', node: signer.publicKey })
  const all = [...net.all, ...more].sort((one, other) => (one.node < other.node ? -1 : 1))
  const founding = await started()
  expect(await founding.pledge(charterOf(all.slice(1)).genesis, net.all[1].node)).toBeUndefined()
  expect(await founding.pledge(charterOf(all.slice(0, -1)).genesis, net.all[1].node)).toBeDefined()
})

it('gives its log up for the word of two of four, and not of one', async () => {
  const founding = await started()
  const [, b, c] = net.all
  const [first, next] = [charterOf(net.all), charterOf([b], { generation: 2 })]
  expect(await hear(founding, b, charterOf([b]))).toBeUndefined()
  expect(await hear(founding, b, first)).toBe(idOf(first))
  expect(await hear(founding, b, next)).toBe(idOf(first))
  expect(await hear(founding, c, next)).toBe(idOf(next))
})

it('takes a charter with a quorum of different founders, for this network', () => {
  const { genesis, pledges } = charterOf(net.all)
  const prove = (indexes: number[], network: string = net.state.network): string =>
    verifySignedGenesis(
      createCrypto(),
      { genesis, pledges: indexes.map((at) => pledges[at]!) },
      network,
    )
  expect(prove([0, 1, 2])).toBe(pledges[0]?.body)
  expect(() => prove([0, 1, 1])).toThrow('too few')
  expect(() => prove([0, 1, 2], 'other')).toThrow('another network')
})

it('believes a single holder only of a log from before the others came', () => {
  const [a, b, c] = net.all
  const believes = (charter: SignedGenesis, logOfC?: string): boolean =>
    isOfNetwork(
      charter,
      net.state,
      new Map([
        [a.node, idOf(charter)],
        [b.node, undefined],
        [c.node, logOfC],
      ]),
    )
  const early = { lateMs: -9_000 }
  expect(believes(charterOf([a], early))).toBe(true)
  expect(believes(charterOf([a], early), 'another')).toBe(false)
  expect(believes(charterOf([a]))).toBe(false)
  expect(believes(charterOf([b], early))).toBe(false)
  expect(believes(charterOf([a, authorOf()], early))).toBe(false)
})

it('lets no later node pass for the first by admitting that one again', () => {
  const [a, b] = net.all
  stateBy(net.state, b, { kind: 'authority-added', node: a.signer.publicKey })
  const charter = charterOf([b], { lateMs: -9_000 })
  const heard = new Map(net.all.map((one) => [one.node, one === b ? idOf(charter) : undefined]))
  expect(isOfNetwork(charter, net.state, heard)).toBe(false)
})

it('signs no new log for the node without which it is founded', async () => {
  const [a, b, c, liar] = net.all
  const founding = await started()
  founding.consent([liar.node])
  const { genesis } = charterOf([a, b, c], { generation: 2 })
  expect(await founding.pledge(genesis, liar.node)).toBeUndefined()
  expect(await founding.pledge(genesis, b.node)).toBeDefined()
})

it('follows the last survivor to a new log once the lost members are revoked', async () => {
  const [a, survivor, c, d] = net.all
  const founding = await started()
  await hear(founding, survivor, charterOf(net.all))
  for (const { signer } of [a, c, d])
    stateBy(net.state, survivor, {
      kind: 'node-revoked',
      node: signer.publicKey,
      reason: 'removed',
    })
  const next = charterOf([survivor], { generation: 2 })
  expect(await hear(founding, survivor, next)).toBe(idOf(next))
})

it('is behind by the word of two of four in its own log, and not of one', () => {
  const behind = (...logs: string[]): boolean => {
    const ahead = new Map(logs.map((log, at) => [net.all[at]!.node, { log, height: 65 }]))
    return isBehind({ log: 'own', height: 64 }, net.state, ahead)
  }
  expect([behind('own'), behind('own', 'other'), behind('own', 'own')]).toEqual([
    false,
    false,
    true,
  ])
})
