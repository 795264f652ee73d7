/**
 * Simulates the gossip of a few dozen nodes through load, broken paths, lost messages, crashes, a
 * partition, bad records and the passing of a week. Throughout, a live node may look dead only to
 * those that it is cut off from.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import type { Entry } from '../src/core/discovery/entry.ts'
import { OFFLINE_MS } from '../src/core/discovery/gossip-model.ts'
import { GossipNetwork } from './gossip/network.ts'
import type { SimNode } from './gossip/node.ts'

export const name = 'gossip'

const DAY_MS = 86_400_000
const CRASH_KNOWN_MS = 15_000
const HEALED_MS = 60_000
/** The time in which every node compares its book with a peer's once. */
const COMPARED_MS = 32_000
/** The number of nodes that join after the network has formed. */
const LATE_NODES = 3

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const isMesh = seed % 4 === 0
  const count = isMesh
    ? 3 + LATE_NODES + world.random.below(10 - LATE_NODES)
    : 24 + world.random.below(16)
  const network = new GossipNetwork(world, { count, meshNodesMax: 12, hubsCount: isMesh ? 1 : 3 })
  world.coverage.hit(isMesh ? 'full mesh' : 'partial mesh')
  const faults = [load, breakPath, lose, loseRefutation, forge, crash, isolate, partition, age]
  for (const phase of [form, join, ...faults]) {
    phase(network)
    network.until(`convergence after ${phase.name}`, HEALED_MS, () => network.isConverged())
    network.run(10_000)
    network.mayLookDead = () => false
  }
  return world.result()
}

/** Most nodes start at once, and know only the first. */
function form(network: GossipNetwork): void {
  const { meshNodesMax } = network
  const nodes = network.nodes.slice(0, -LATE_NODES)
  for (const node of nodes) node.start()
  for (const node of nodes.slice(1)) node.known.add((nodes[0] as SimNode).id)
  network.until('all know each other', 10_000, () => network.isConverged())
  network.run(70_000)
  const links = nodes.reduce((sum, node) => sum + node.links.size, 0) / nodes.length
  if (nodes.length <= meshNodesMax) assert.equal(links, nodes.length - 1, 'the mesh is not full')
  else assert.ok(links < 14, `a node has ${links} links on average`)
}

/** The others join on slow machines, which for many seconds have a link to only one hub. */
function join(network: GossipNetwork): void {
  const { nodes, world } = network
  const late = nodes.slice(-LATE_NODES)
  const versions: number[] = []
  for (const node of late) {
    node.handshakeMs = 12_000
    node.start()
    versions.push(node.core.own.version)
    node.known.add((nodes[0] as SimNode).id)
    network.run(7_000 + world.random.below(5_000))
  }
  for (const node of late) node.handshakeMs = 0
  network.run(12_000)
  const isAccused = late.some(({ core }, at) => core.own.version !== versions[at])
  assert.ok(!isAccused, 'a node that one hub reaches was accused')
}

/** All processes stall for up to 3 s again and again, and then one for 20 s. */
function load(network: GossipNetwork): void {
  const { random } = network.world
  for (let round = 0; round < 10; round++) {
    for (const node of network.nodes) node.pause(random.below(3_000))
    network.run(3_200)
  }
  const stalled = network.any()
  network.mayLookDead = (node) => node === stalled
  stalled.pause(20_000)
  network.run(20_000)
}

/** A node is reached only by the hub. Its watchers must not accuse it. */
function breakPath(network: GossipNetwork): void {
  const hidden = network.any()
  const { version } = hidden.core.own
  network.cut((one, other) => one === hidden && !other.isHub)
  network.run(40_000)
  assert.equal(hidden.core.own.version, version, 'a node that the hub reaches was accused')
  network.cut(() => false)
  network.run(COMPARED_MS)
}

/** One node misses all rounds of a change. */
function lose(network: GossipNetwork): void {
  const deaf = network.any()
  network.isLost = (to, { type }) => to === deaf && type === 'reports'
  network.nodes[0]?.change()
  network.run(2_000)
  network.isLost = () => false
  network.until('the loss is repaired', COMPARED_MS, () => network.isConverged())
}

/** One node hears a false claim, and misses all rounds of its refutation. */
function loseRefutation(network: GossipNetwork): void {
  const [hub, deaf, accused] = network.nodes as [SimNode, SimNode, SimNode]
  network.isLost = (to, { type }) => to === deaf && type === 'reports'
  deaf.receive(hub, { type: 'reports', reports: [{ ...accused.core.own, awayMs: 0 }] })
  network.run(10_000)
  network.isLost = () => false
}

/** Records that must not enter the books, or must not leave the one that they were merged into. */
function forge(network: GossipNetwork): void {
  const [sender, victim] = network.nodes as [SimNode, SimNode]
  const { own } = sender.core
  const entryOf = (node: string, version: number): Entry =>
    network.sign(node as NodeId, version, own)
  network.revoked.add('revoked' as NodeId)
  const reports = [
    { node: 'tampered' as NodeId, version: own.version, bytes: Uint8Array.of(1) },
    { ...entryOf('relabelled', own.version), version: own.version + 1 },
    entryOf('ahead', sender.time.unixMs + 2 * DAY_MS),
    entryOf('expired', sender.time.unixMs - 8 * DAY_MS),
    entryOf('revoked', own.version),
  ]
  victim.receive(sender, { type: 'reports', reports })
  assert.deepEqual(victim.dropped, ['tampered', 'tampered', 'ahead'])
  assert.equal(victim.core.entries.length, network.nodes.length, 'a bad record was accepted')
  const stranger = entryOf('stranger', own.version)
  victim.step({ type: 'merge', bytes: stranger.bytes, source: 'a seed file' })
  network.run(COMPARED_MS)
  const aware = network.nodes.filter(({ core }) => core.entryOf(stranger.node) !== undefined)
  assert.ok(aware.length === 1, `${aware.length} nodes know an entry that no member vouches for`)
  victim.step({ type: 'forget', node: stranger.node })
}

/** A node crashes, and returns with its clock set back. */
function crash(network: GossipNetwork): void {
  const { random, coverage } = network.world
  const dead = network.any()
  const allSay = (state: string) => (): boolean =>
    network.running.every(({ core }) => core.stateOf(dead.id) === state)
  const how = random.below(2) === 0 ? 'kill' : 'power cut'
  coverage.hit(how)
  dead.crash(how)
  network.until('the crash is known', CRASH_KNOWN_MS, allSay('away'))
  network.run(OFFLINE_MS - CRASH_KNOWN_MS)
  assert.ok(allSay('away')(), 'a node is offline too early')
  network.until('the node is offline', 2 * CRASH_KNOWN_MS, allSay('offline'))
  dead.clockAheadMs = -3_600_000
  network.mayLookDead = (node) => node === dead
  dead.start()
}

/** A node loses all its links. */
function isolate(network: GossipNetwork): void {
  const alone = network.any()
  network.mayLookDead = (node, to) => node === alone || to === alone
  network.cut((one) => one === alone)
  network.breakSilentLinks(1)
  network.until('the isolated node regards all as away', CRASH_KNOWN_MS, () =>
    network.nodes.every((node) => node === alone || alone.core.stateOf(node.id) === 'away'),
  )
  network.cut(() => false)
}

/** The network splits in two, and both halves change. Neither may doubt its own members. */
function partition(network: GossipNetwork): void {
  const { nodes } = network
  const sideOf = (node: SimNode): number => nodes.indexOf(node) % 2
  network.mayLookDead = (node, to) => sideOf(node) !== sideOf(to)
  network.cut((one, other) => sideOf(one) !== sideOf(other))
  for (const node of nodes.slice(0, 2)) node.change()
  const isSettled = (one: SimNode, other: SimNode): boolean =>
    sideOf(one) === sideOf(other) ? one.knows(other) : one.core.stateOf(other.id) === 'away'
  network.until('each half knows itself', HEALED_MS, () =>
    nodes.every((one) => nodes.every((other) => isSettled(one, other))),
  )
  network.run(40_000)
  network.cut(() => false)
}

/** Eight days pass. The entry of a crashed node is forgotten, and no other. */
function age(network: GossipNetwork): void {
  const dead = network.any()
  dead.crash('kill')
  for (let day = 0; day < 8; day++) {
    network.skippedMs += DAY_MS
    network.run(3_000)
  }
  network.until('the entry is forgotten', COMPARED_MS, () =>
    network.running.every(({ core }) => core.entryOf(dead.id) === undefined),
  )
}
