/** Tests the return of a member that was off for a year, with real connections. */
import { afterEach, beforeEach, expect, it } from 'vitest'
import { publicKeyOf } from '../src/core/ids.ts'
import type { NodeType } from '../src/core/model.ts'
import { permitOf } from '../src/core/quorum-policy.ts'
import { mandatedOf, nodeTypesOf, recoveryOf } from '../src/membership.ts'
import { createCrypto } from '../src/crypto.ts'
import type { JoinInit } from '../src/membership-types.ts'
import { sealForNode } from '../src/sealed.ts'
import { encodeCanonical } from '../src/wire.ts'
import { dial, startNode, type TestNode, until } from './kit/libp2p-node.ts'
import { createShiftedClock, type ShiftedClock } from './kit/shifted-clock.ts'

const YEAR_MS = 365 * 86_400_000

let nodes: AsyncDisposableStack
let clock: ShiftedClock
let founder: TestNode

beforeEach(async () => {
  nodes = new AsyncDisposableStack()
  clock = createShiftedClock()
  founder = nodes.use(await startNode({ clock }))
  await founder.membership.createNetwork({ name: 'garden' })
})

afterEach(() => nodes.disposeAsync())

const dialFounder = (node: TestNode): JoinInit => ({ dial: () => dial(node, founder) })
const tokenFor = async (nodeType: NodeType): Promise<string> =>
  (await founder.membership.createToken({ nodeType })).text
const keysFor = ({ membership }: TestNode): Uint8Array =>
  recoveryOf(founder.membership).sealKeys(membership.node)!

/** Admits a node and disconnects it. */
async function absent(nodeType: NodeType): Promise<TestNode> {
  const node = nodes.use(await startNode({ clock }))
  await node.membership.join(await tokenFor(nodeType), dialFounder(node))
  await disconnect(node)
  return node
}

async function disconnect(node: TestNode): Promise<void> {
  await node.libp2p.hangUp(founder.libp2p.peerId)
  await until([founder], () => founder.libp2p.getConnections().length === 0)
}

async function passYear(): Promise<void> {
  clock.leapWall(YEAR_MS)
  await founder.membership.renew()
}

it('a full node takes the key of the last of several rotations, with the revocations', async () => {
  const [full, stolen] = [await absent('sclerotium-dynamic'), await absent('rhizomorph')]
  const recovery = recoveryOf(full.membership)
  await founder.membership.rotateIsolationKey()
  const older = keysFor(full)
  await founder.membership.rotateNetworkKey('scheduled')
  await founder.membership.revoke({ node: stolen.membership.node }, 'compromised')
  await passYear()
  await full.membership.renew()
  await expect(dial(full, founder)).rejects.toThrow('wrong-network')
  expect(recoveryOf(founder.membership).sealKeys(stolen.membership.node)).toBeUndefined()
  await expect(recoveryOf(stolen.membership).acceptKeys(keysFor(full))).rejects.toMatchObject({
    code: 'ERR_IDENTITY_DOCUMENT',
  })
  expect(await recovery.acceptKeys(keysFor(full))).toBe(true)
  expect(full.membership.state?.isNodeRevoked(publicKeyOf(stolen.membership.node))).toBe(true)
  expect(await recovery.acceptKeys(older)).toBe(false)
  expect(recovery.rotation()).toBe(recoveryOf(founder.membership).rotation())
  expect(recovery.isPastRenewal()).toBe(false)
  await dial(full, founder)
})

it('keys that no fact names are not stored, so they cannot displace the valid one', async () => {
  const { membership } = founder
  const to = { node: membership.node, purpose: `key update of ${membership.state?.network}` }
  for (let turn = 1; turn <= 4; turn++) {
    const update = encodeCanonical({ isolationKeys: [new Uint8Array(32).fill(turn)], facts: [] })
    expect(await recoveryOf(membership).acceptKeys(sealForNode(update, to))).toBe(false)
  }
  expect(membership.status().network?.lacksIsolationKey).toBe(false)
})

it('a light node rejoins with a token, unless it is revoked or connected', async () => {
  const [light, revoked] = [await absent('rhizomorph'), await absent('rhizomorph')]
  await founder.membership.revoke({ node: revoked.membership.node }, 'compromised')
  await passYear()
  const recovery = recoveryOf(light.membership)
  expect(recovery.isPastRenewal()).toBe(true)
  const token = await tokenFor('rhizomorph')
  await expect(recoveryOf(revoked.membership).rejoin(token, dialFounder(revoked))).rejects.toThrow(
    'this node was revoked',
  )
  await recovery.rejoin(token, dialFounder(light))
  expect(recovery.isPastRenewal()).toBe(false)
  await expect(recovery.rejoin(token, dialFounder(light))).rejects.toMatchObject({
    code: 'ERR_IDENTITY_MEMBER_ALREADY',
  })
  await light.libp2p.hangUp(founder.libp2p.peerId)
  await dial(light, founder)
})

it('a token neither drops the vote of a full node, nor restores a former one', async () => {
  const node = await absent('sclerotium-dedicated')
  const { membership } = node
  const rejoin = async (nodeType: NodeType): Promise<void> =>
    await recoveryOf(membership).rejoin(await tokenFor(nodeType), dialFounder(node))
  await expect(rejoin('rhizomorph')).rejects.toMatchObject({ code: 'ERR_IDENTITY_NODE_TYPE' })
  expect(membership.status().network?.certificate.nodeType).toBe('sclerotium-dedicated')
  await rejoin('sclerotium-dedicated')
  await until([founder], () => founder.membership.status().members.length === 1)
  const change = { node: membership.node, nodeType: 'rhizomorph' } as const
  await nodeTypesOf(founder.membership).change(change, (certificate) =>
    nodeTypesOf(membership).accept(certificate, founder.membership.node),
  )
  await disconnect(node)
  await expect(rejoin('sclerotium-dedicated')).rejects.toThrow('has been a full node before')
  await rejoin('rhizomorph')
})

it('under a quorum policy, a node dials with a key whose decision it has missed', async () => {
  const node = await absent('rhizomorph')
  const members = [founder, node].map(({ membership }) => membership.node)
  await mandatedOf(node.membership).obey({ members, permits: [] })
  const permits: string[] = []
  for (let turn = 1; turn <= 5; turn++) {
    const key = new Uint8Array(32).fill(turn)
    const act = { issuer: founder.membership.publicKey, isolationHash: createCrypto().sha256(key) }
    permits.push(permitOf({ kind: 'isolation-rotated', ...act }))
    await mandatedOf(founder.membership).obey({ members, permits: [...permits] })
    await mandatedOf(founder.membership).rotate('isolation-key', key)
    await recoveryOf(node.membership).acceptKeys(keysFor(node))
  }
  // Undecided keys must not displace the one that counts.
  expect(node.membership.status().network?.lacksIsolationKey).toBe(false)
  await expect(dial(founder, node)).rejects.toThrow('wrong-network')
  await dial(node, founder)
})
