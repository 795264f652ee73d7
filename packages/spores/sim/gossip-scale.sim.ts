/**
 * Measures the gossip in a large network and in one of 100 nodes: the rounds until 99 % know a
 * change, the traffic per node, and the time until all know of a power cut. Every 50th seed, from
 * the first on, has 1,000 nodes, and the others have 250.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { ROUND_MS } from '../src/core/discovery/gossip-model.ts'
import { GossipNetwork } from './gossip/network.ts'

export const name = 'gossip-scale'

const ROUNDS_MAX = 9
const TRAFFIC_RATIO_MAX = 1.2
const CRASH_KNOWN_MS = 15_000
/** Traffic is measured over one interval of anti-entropy, with this many changes in it. */
const CHANGES = 10
const CHANGE_EVERY_MS = 3_000

interface Figures {
  /** The most rounds that a change needed. */
  readonly rounds: number
  readonly messagesPerNode: number
  readonly bytesPerNode: number
  readonly crashKnownMs: number
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const count = seed % 50 === 1 ? 1_000 : 250
  const [small, large] = [measure(world, 100), measure(world, count)]
  assert.ok(large.rounds <= ROUNDS_MAX, `a change took ${large.rounds} rounds`)
  world.coverage.hit(`${count} nodes: the slowest change takes ${large.rounds} rounds`)
  world.coverage.hit(`${count} nodes: a crash is known in ${Math.ceil(large.crashKnownMs / 1e3)} s`)
  for (const unit of ['messages', 'bytes'] as const) {
    const ratio = large[`${unit}PerNode`] / small[`${unit}PerNode`]
    assert.ok(ratio <= TRAFFIC_RATIO_MAX, `a node sends ${ratio} times the ${unit}`)
    world.coverage.hit(`${count} nodes: ${ratio.toFixed(2)} times the ${unit} per node of 100`)
  }
  return world.result()
}

function measure(world: World, count: number): Figures {
  const network = formed(world, count)
  const { nodes, traffic } = network
  // Each message takes one round, and 1 % of the changes in transit are lost.
  network.delayMs = () => ROUND_MS
  network.isLost = (_, { type }) => type === 'reports' && world.random.below(100) === 0
  const before = { ...traffic }
  let rounds = 0
  for (let change = 0; change < CHANGES; change++) {
    const changed = network.any()
    changed.change()
    const tookMs = network.until('99 % know a change', CHANGE_EVERY_MS, () => {
      return nodes.filter((node) => node.knows(changed)).length >= 0.99 * count
    })
    rounds = Math.max(rounds, Math.ceil(tookMs / ROUND_MS))
    network.run(CHANGE_EVERY_MS - tookMs)
  }
  const messagesPerNode = (traffic.messages - before.messages) / count
  const bytesPerNode = (traffic.bytes - before.bytes) / count
  const dead = network.any()
  dead.crash('power cut')
  const crashKnownMs = network.until('the crash is known', CRASH_KNOWN_MS, () =>
    network.running.every(({ core }) => core.stateOf(dead.id) === 'away'),
  )
  for (const node of nodes) node.isRunning = false
  return { rounds, messagesPerNode, bytesPerNode, crashKnownMs }
}

/** Returns a network whose nodes were handed all entries, which is far cheaper than forming it. */
function formed(world: World, count: number): GossipNetwork {
  const network = new GossipNetwork(world, { count, meshNodesMax: 32, hubsCount: 5 })
  for (const node of network.nodes) node.start()
  const reports = network.nodes.map(({ core }) => core.own)
  for (const node of network.nodes) {
    node.step({ type: 'message', from: node.id, message: { type: 'reports', reports } })
  }
  network.run(5_000)
  return network
}
