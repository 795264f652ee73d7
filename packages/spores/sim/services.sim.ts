/**
 * Simulates services while instances change, nodes are cut off or revoked, the majority is lost and
 * records are lost or forged. After each fault, every lookup is compared with what is registered.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import type { FoundInstance } from '../src/core/discovery/authority.ts'
import { findServiceBySeed } from '../src/discovery/find-by-seed.ts'
import { ServiceNetwork, type ServiceNode } from './services/network.ts'

export const name = 'services'

const FAULTS_COUNT = 10
/** The time in which a failure must be known everywhere. */
const SETTLE_MS = 15_000
/** The longest time until a failed write of seed files has been repeated. */
const SEED_RETRY_MS = 610_000

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  const network = new ServiceNetwork(world)
  for (const node of network.nodes) await register(network, node)
  for (let count = 0; count < FAULTS_COUNT; count++) {
    await injectFault(network)
    network.rewire()
    await world.clock.advance(SETTLE_MS)
    for (const node of network.nodes.filter(({ isUp }) => isUp)) await checkMember(network, node)
  }
  network.hasMajority = true
  for (const node of network.nodes) node.isUp = true
  network.rewire()
  await checkClient(network)
  await checkIdle(network)
  await checkRevoked(network)
  for (const { discovery } of network.nodes) await network.settled(discovery.stop())
  return world.result()
}

async function register(network: ServiceNetwork, node: ServiceNode): Promise<void> {
  const { random, clock } = network.world
  const [name, endpoint] = [`i${random.below(2)}`, `at:${clock.now()}`]
  node.instances.set(name, endpoint)
  await network.settled(node.web.register({ name, endpoints: [endpoint] }))
}

async function injectFault(network: ServiceNetwork): Promise<void> {
  const { random, coverage, trace } = network.world
  const node = network.nodes[random.below(network.nodes.length)] as ServiceNode
  const change = async (): Promise<void> => {
    const [name] = node.instances.keys()
    if (name === undefined || random.below(2) === 0) return await register(network, node)
    node.instances.delete(name)
    await network.settled(node.web.deregister(name))
  }
  const success = [{ type: 'delete', range: { prefix: 'services/' } } as const]
  const faults = {
    'instance changes': change,
    'majority is lost or returns': () => {
      network.hasMajority = !network.hasMajority
      network.rewire()
      return node.isUp ? change() : undefined
    },
    'node is cut off or returns': () => void (node.isUp = !node.isUp),
    'restore loses the records': () => network.state.transact({ compare: [], success }),
    'record is forged': () => forge(network, node),
  }
  // What a node changes while it is cut off cannot be known to the others.
  const all = Object.entries(faults).slice(node.isUp ? 0 : 1)
  const [what, inject] = all[random.below(all.length)] as (typeof all)[number]
  coverage.hit(what)
  trace.add(`${what} ${node.index}`)
  await network.settled(Promise.resolve(inject()))
}

/** Copies a signed record to another key, where every node that sees it must count it. */
async function forge(network: ServiceNetwork, node: ServiceNode): Promise<void> {
  const { state, hasMajority, world } = network
  const [item] = (await state.range({ prefix: `services/web/${node.id}/i` })).items
  if (item === undefined || !hasMajority || !node.isUp) return
  const before = node.discovery.dropped.primary
  const key = `services/web/${node.id}/forged`
  await state.transact({ compare: [], success: [{ type: 'put', key, value: item.value }] })
  await new Promise<void>((resolve) => world.clock.schedule(world.clock.now() + 100, resolve))
  assert.equal(node.discovery.dropped.primary, before + 1, 'a forged record is not counted')
}

function assertHealthy(found: readonly FoundInstance[], nodes: readonly ServiceNode[], by: string) {
  assert.deepEqual(
    found
      .filter(({ isHealthy }) => isHealthy)
      .map(({ node, name, endpoints }) => [node, name, ...endpoints].join())
      .toSorted(),
    nodes.flatMap(({ id, instances }) => [...instances].map((one) => [id, ...one].join())).sort(),
    `${by} does not find exactly the instances that can be used`,
  )
}

async function checkMember(network: ServiceNetwork, node: ServiceNode): Promise<void> {
  const { clock, coverage } = network.world
  const askedAt = Math.floor(clock.unixMs())
  const found = await network.settled(node.web.find())
  const running = network.nodes.filter(({ isUp }) => isUp)
  assertHealthy(found, running, 'a member')
  for (const { source, asOf } of found.filter(({ isHealthy }) => isHealthy)) {
    coverage.hit(`${source} answers`)
    assert.equal(source, network.hasMajority ? 'primary' : 'latent', 'the wrong tier answers')
    assert.ok(source !== 'primary' || asOf >= askedAt, 'an answer of the Primary is old')
  }
}

/** A client finds every instance from any node's file, once the failed writes are repeated. */
async function checkClient(network: ServiceNetwork): Promise<void> {
  const { clock } = network.world
  const deps = { clock, openPlace: () => network.openPlace(() => true) }
  const check = async (): Promise<void> => {
    for (const { web } of network.nodes) {
      const { instances } = await findServiceBySeed(deps, `memory:/${web.seedPath}`)
      assertHealthy(instances, network.nodes, 'a client')
    }
  }
  for (const endsAt = clock.now() + SEED_RETRY_MS; ;) {
    await clock.advance(SETTLE_MS)
    try {
      return await check()
    } catch (error) {
      if (clock.now() >= endsAt) throw error
    }
  }
}

/** Nodes that have just written their files write nothing more, in any tier. */
async function checkIdle(network: ServiceNetwork): Promise<void> {
  const { world, state, nodes } = network
  for (const node of nodes) await register(network, node)
  await world.clock.advance(SETTLE_MS)
  const written = async () => [network.writesCount, await state.range({ prefix: '' })]
  const before = await network.settled(written())
  await world.clock.advance(SETTLE_MS)
  assert.deepEqual(await network.settled(written()), before, 'an idle node has written')
}

async function checkRevoked(network: ServiceNetwork): Promise<void> {
  const [revoked, reader] = network.nodes as readonly [ServiceNode, ServiceNode]
  network.revoked.add(revoked.id)
  const found = await network.settled(reader.web.find())
  assert.ok(!found.some(({ node }) => node === revoked.id), 'a revoked node is listed')
}
