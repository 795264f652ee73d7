/** Tests how the founders agree on and sign a genesis. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCrypto, createSystemClock } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { afterEach, beforeEach, expect, it } from 'vitest'
import {
  GENESIS_DATA,
  type SignedGenesis,
  isBehind,
  isOfNetwork,
  PLEDGE,
  verifySignedGenesis,
} from '../../src/component/signed-genesis.ts'
import { Bootstrap } from '../../src/component/bootstrap.ts'
import type { Card } from '../../src/component/peer-rpc.ts'
import { INITIAL_STATE } from '../../src/component/decided-state.ts'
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
/** The genesis that other nodes respond with. */
let shown: SignedGenesis
const cards = new Map<NodeId, Card>()

beforeEach(async () => {
  net = await networkOfFour()
  folder = mkdtempSync(join(tmpdir(), 'founding-'))
  cards.clear()
})
afterEach(() => rmSync(folder, { recursive: true }))

function signedGenesisOf(
  founders: readonly Author[],
  { generation = 1, decidedState = INITIAL_STATE, lateMs = 9_000 } = {},
): SignedGenesis {
  const genesis = foundLog({
    name: net.state.network,
    founders: founders.map(seatOf),
    foundedAt: ADMITTED_AT * 1_000 + lateMs,
    data: encode(GENESIS_DATA, { generation, decidedState }),
  })
  const { log } = checkLineage({ genesis, changes: [] })
  return { genesis, pledges: founders.map((one) => sign(one, PLEDGE, log)) }
}

const idOf = ({ pledges }: SignedGenesis): string => pledges[0]!.body

async function started(): Promise<Bootstrap> {
  const { membership, state, all } = net
  const bootstrap: Bootstrap = new Bootstrap({
    context: {
      clock: createSystemClock(),
      signer: all[0].signer,
      membership,
      folder,
      audit: { append() {} },
    },
    state,
    rpc: { cards, invalidateCards() {}, ask: <Answer>() => Promise.resolve(shown as Answer) },
    keys: { open: () => expect.unreachable() },
    followed: () =>
      bootstrap.adopted && {
        deciders: all.map(({ node }) => node),
        decidedState: INITIAL_STATE,
        lastState: () => expect.unreachable(),
      },
  })
  await bootstrap.load()
  return bootstrap
}

async function hear(
  bootstrap: Bootstrap,
  { node }: Author,
  signedGenesis: SignedGenesis,
): Promise<string | undefined> {
  shown = signedGenesis
  cards.set(node, {
    log: idOf(signedGenesis),
    height: 0,
    seat: undefined,
    approved: [],
    rejected: [],
  })
  await bootstrap.learn(node)
  return bootstrap.adopted?.log
}

it('signs only one genesis, even after a restart', async () => {
  const [one, other] = [signedGenesisOf(net.all), signedGenesisOf(net.all, { lateMs: 1 })]
  for (const { genesis } of [one, other]) {
    expect(idOf((await (await started()).pledge(genesis, net.all[1].node))!)).toBe(idOf(one))
  }
})

it('signs no genesis with other founders, a policy, later generation or future time', async () => {
  const bootstrap = await started()
  for (const { genesis } of [
    signedGenesisOf(net.all.slice(0, 3)),
    signedGenesisOf([...net.all, authorOf()]),
    signedGenesisOf(net.all, {
      decidedState: { ...INITIAL_STATE, policies: [['tasks.liars', '9']] },
    }),
    signedGenesisOf(net.all, { generation: 2 }),
    signedGenesisOf(net.all, { lateMs: Date.now() }),
  ]) {
    expect(await bootstrap.pledge(genesis, net.all[1].node)).toBeUndefined()
  }
})

it('bootstraps with the first 31 of 32 full nodes', async () => {
  const more = Array.from({ length: MEMBERS_MAX - 3 }, () => authorOf())
  for (const { signer } of more)
    stateBy(net.state, net.all[0], { kind: 'authority-added', node: signer.publicKey })
  const all = [...net.all, ...more].sort((one, other) => (one.node < other.node ? -1 : 1))
  const bootstrap = await started()
  expect(
    await bootstrap.pledge(signedGenesisOf(all.slice(1)).genesis, net.all[1].node),
  ).toBeUndefined()
  expect(
    await bootstrap.pledge(signedGenesisOf(all.slice(0, -1)).genesis, net.all[1].node),
  ).toBeDefined()
})

it('switches to another log when two of four nodes report it, but not when one does', async () => {
  const bootstrap = await started()
  const [, b, c] = net.all
  const [first, next] = [signedGenesisOf(net.all), signedGenesisOf([b], { generation: 2 })]
  expect(await hear(bootstrap, b, signedGenesisOf([b]))).toBeUndefined()
  expect(await hear(bootstrap, b, first)).toBe(idOf(first))
  expect(await hear(bootstrap, b, next)).toBe(idOf(first))
  expect(await hear(bootstrap, c, next)).toBe(idOf(next))
})

it('accepts a genesis only if a quorum of distinct founders signed it for this network', () => {
  const { genesis, pledges } = signedGenesisOf(net.all)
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

it('trusts a log reported by a single node only if it predates the other nodes', () => {
  const [a, b, c] = net.all
  const accepts = (signedGenesis: SignedGenesis, logOfC?: string): boolean =>
    isOfNetwork(
      signedGenesis,
      net.state,
      new Map([
        [a.node, idOf(signedGenesis)],
        [b.node, undefined],
        [c.node, logOfC],
      ]),
    )
  const early = { lateMs: -9_000 }
  expect(accepts(signedGenesisOf([a], early))).toBe(true)
  expect(accepts(signedGenesisOf([a], early), 'another')).toBe(false)
  expect(accepts(signedGenesisOf([a]))).toBe(false)
  expect(accepts(signedGenesisOf([b], early))).toBe(false)
  expect(accepts(signedGenesisOf([a, authorOf()], early))).toBe(false)
})

it('does not let a later node pose as the first by readmitting the first node', () => {
  const [a, b] = net.all
  stateBy(net.state, b, { kind: 'authority-added', node: a.signer.publicKey })
  const signedGenesis = signedGenesisOf([b], { lateMs: -9_000 })
  const heard = new Map(
    net.all.map((one) => [one.node, one === b ? idOf(signedGenesis) : undefined]),
  )
  expect(isOfNetwork(signedGenesis, net.state, heard)).toBe(false)
})

it('does not sign a new log at the request of the node that it excludes', async () => {
  const [a, b, c, liar] = net.all
  const bootstrap = await started()
  bootstrap.consent([liar.node])
  const { genesis } = signedGenesisOf([a, b, c], { generation: 2 })
  expect(await bootstrap.pledge(genesis, liar.node)).toBeUndefined()
  expect(await bootstrap.pledge(genesis, b.node)).toBeDefined()
})

it('follows the last survivor to a new log once the lost members are revoked', async () => {
  const [a, survivor, c, d] = net.all
  const bootstrap = await started()
  await hear(bootstrap, survivor, signedGenesisOf(net.all))
  for (const { signer } of [a, c, d])
    stateBy(net.state, survivor, {
      kind: 'node-revoked',
      node: signer.publicKey,
      reason: 'removed',
    })
  const next = signedGenesisOf([survivor], { generation: 2 })
  expect(await hear(bootstrap, survivor, next)).toBe(idOf(next))
})

it('considers itself behind when two of four nodes in its log are ahead, but not one', () => {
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
