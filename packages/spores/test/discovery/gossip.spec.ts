import { encodeCanonical } from '@mycelium/identity'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { encodeGossip } from '../../src/discovery/gossip-wire.ts'
import { type Entry, Gossip, type GossipFabric, signEntry } from '../../src/index.ts'
import { networkOf, signingNode } from '../signers.ts'

const network = networkOf(1)
const DAY_MS = 86_400_000

function setUp(count: number, meshNodesMax = 32) {
  const clock = createVirtualClock()
  const random = createSeededRandom(1)
  const keys = Array.from({ length: count }, (_, index) => signingNode(index + 1))
  const ids = keys.map(({ id }) => id)
  const links = createMemoryTransports({ clock }, ids)
  const revoked = new Set<NodeId>()
  const nodes = keys.map(({ id, signer }, index) => {
    const transport = links.transports[index] as MessageTransport
    const seen = { learned: new Map<NodeId, readonly string[]>(), limits: [] as unknown[] }
    const fabric: GossipFabric = {
      learn: (peer, addresses) => void seen.learned.set(peer, addresses),
      limitLinks: (limit) =>
        void seen.limits.push(limit?.keep.filter((peer) => limit.isAlive(peer))),
    }
    const isMember = (node: NodeId): boolean => !revoked.has(node)
    const deps = { clock, random, signer, transport, fabric, isMember }
    return { id, signer, transport, ...seen, gossip: new Gossip(deps, { network, meshNodesMax }) }
  })
  type Node = (typeof nodes)[number]
  return { clock, links, revoked, nodes: nodes as [Node, Node, Node, ...Node[]] }
}

it('an announcement reaches a node without a link, whose fabric learns the addresses', async () => {
  const { clock, links, nodes } = setUp(3)
  const [first, , third] = nodes
  links.disconnect(first.id, third.id)
  const changed: NodeId[] = []
  third.gossip.addEventListener('change', ({ detail }) => changed.push(detail.node))
  first.gossip.announce({ addresses: [`/ip4/10.0.0.1/tcp/1/p2p/${first.id}`], isHub: true })
  // The two watch each other through the second node.
  await clock.advance(40_000)
  expect(third.gossip.entryOf(first.id)).toEqual(first.gossip.own)
  expect(third.gossip.stateOf(first.id)).toBe('alive')
  expect(third.learned.get(first.id)).toEqual(['/ip4/10.0.0.1/tcp/1'])
  expect(changed).toContain(first.id)
  const { own } = first.gossip
  first.gossip.announce({ isHub: true })
  expect(first.gossip.own).toBe(own)
})

it('a node that is cut off is away, then offline, and alive again when it returns', async () => {
  const { clock, links, nodes } = setUp(3)
  const [first, second, third] = nodes
  await clock.advance(2_000)
  for (const { id } of [first, second]) links.disconnect(id, third.id)
  const states = () => [first.gossip.stateOf(third.id), third.gossip.stateOf(first.id)]
  await clock.advance(15_000)
  expect(states()).toEqual(['away', 'away'])
  await clock.advance(300_000)
  expect(states()).toEqual(['offline', 'offline'])
  links.connect(second.id, third.id)
  await clock.advance(2_000)
  expect(states()).toEqual(['alive', 'alive'])
})

it('links are limited only above the size of a full mesh', async () => {
  for (const [meshNodesMax, kept] of [
    [3, undefined],
    [2, 2],
  ] as const) {
    const { clock, nodes } = setUp(3, meshNodesMax)
    await clock.advance(3_000)
    expect((nodes[0].limits.at(-1) as NodeId[] | undefined)?.length).toBe(kept)
  }
  expect(() => setUp(1, 1)).toThrow(/^meshNodesMax must be at least 2/)
})

it('tampered, foreign and future records are dropped and counted by sender', async () => {
  const { clock, nodes } = setUp(2)
  const [sender, { gossip, id }] = nodes
  const { signer } = signingNode(9)
  const good = signEntry(signer, network, clock.unixMs(), gossip.own)
  const reports: Entry[] = [
    { ...good, bytes: good.bytes.with(-1, (good.bytes.at(-1) ?? 0) ^ 1) },
    signEntry(signer, networkOf(2), clock.unixMs(), gossip.own),
    signEntry(signer, network, clock.unixMs() + DAY_MS + 60_000, gossip.own),
  ]
  sender.transport.send(id, encodeGossip({ type: 'reports', reports }))
  const malformed = [['hashes', [1]], ['reports', [[1]]], ['parts', [], 1], ['ping'], 7]
  for (const one of [...malformed, ['of a later version']])
    sender.transport.send(id, encodeCanonical(one))
  sender.transport.send(id, Uint8Array.of(0xff))
  await clock.advance(1_000)
  expect(gossip.entryOf(good.node)).toBeUndefined()
  expect([...gossip.dropped]).toEqual([[sender.id, { tampered: 7, foreign: 1, ahead: 1 }]])
  for (let file = 0; file < 65; file++) gossip.merge(Uint8Array.of(1), `file ${file}`)
  expect(gossip.dropped.get('others')).toMatchObject({ tampered: 2 })
})

it('a merged entry is dialled but not passed on, and a revoked node stays out', async () => {
  const { clock, nodes, revoked } = setUp(2)
  const [first, second] = nodes
  const { id, signer } = signingNode(9)
  const content = { ...first.gossip.own, addresses: ['/dns4/nine/tcp/1'] }
  const { bytes } = signEntry(signer, network, clock.unixMs(), content)
  expect([1, 2].map(() => first.gossip.merge(bytes, 'a seed file'))).toEqual([true, false])
  await clock.advance(35_000)
  expect(first.learned.get(id)).toEqual(content.addresses)
  expect([first.gossip.stateOf(id), second.gossip.stateOf(id)]).toEqual(['away', undefined])
  revoked.add(id)
  first.gossip.forget(id)
  expect(first.gossip.merge(bytes, 'a seed file')).toBe(false)
  expect(first.gossip.entries).toHaveLength(2)
})

it('addresses that do not fit are left out, and services that do not fit are refused', () => {
  using gossip = setUp(1).nodes[0].gossip
  const addresses = Array.from({ length: 16 }, (_, at) => `/dns4/${'x'.repeat(80)}/tcp/${at}`)
  gossip.announce({ addresses })
  const { own } = gossip
  expect(own.addresses).toEqual(addresses.slice(0, 8))
  const instance = {
    service: 's',
    name: 'n',
    endpoints: ['e'.repeat(500)],
    health: 'passing',
  } as const
  expect(() => gossip.announce({ services: [instance] })).toThrow(RangeError)
  expect(gossip.own).toBe(own)
})
