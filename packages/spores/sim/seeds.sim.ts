/**
 * Simulates nodes that find each other and fetch rotated keys through a witness that fails, loses
 * files and is tampered with. The seed files, key files and their loop are the real ones.
 */
import assert from 'node:assert'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import { NETWORK, SeedNetwork, type SeedNode } from './seeds/network.ts'
import { tamper } from './seeds/tampering.ts'

export const name = 'seeds'

const MINUTE_MS = 60_000
/** The time to recover from any fault: the longest pause, and then a write and a read. */
const RECOVERY_MS = 11 * MINUTE_MS
const FAULTS_COUNT = 6

/** The situations that random faults rarely produce. Each run begins with one. */
const OPENINGS = [powerCut, splitAndLoseFiles, missRotations]

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  const { clock, coverage, trace } = world
  const network = new SeedNetwork(world, 2 + world.random.below(4))
  await clock.advance(10_000)
  await OPENINGS[seed % OPENINGS.length]?.(network)
  for (let count = 0; count < FAULTS_COUNT; count++) {
    await injectFault(network)
    await clock.advance(world.random.below(40_000))
  }
  network.isWitnessUp = true
  for (const node of network.members) if (!node.isUp) node.start()
  await network.expectWhole(RECOVERY_MS, 'after the faults')
  await checkIdle(network)
  for (const node of network.nodes) await node.stop()
  return { traceHash: trace.hash, coverage: coverage.counts, virtualMs: clock.now() }
}

/** All nodes return with new addresses, one after another, and some before the witness. */
async function powerCut(network: SeedNetwork): Promise<void> {
  const { clock, random } = network.world
  for (const node of network.members) await node.stop()
  network.isWitnessUp = false
  for (const [index, node] of network.members.entries()) {
    network.isWitnessUp ||= random.below(2) === 0 || index === network.members.length - 1
    await clock.advance(random.below(2) * random.below(2 * MINUTE_MS))
    node.start({ isMoved: true })
  }
  await network.expectWhole(3 * MINUTE_MS, 'after a power cut')
}

/** Two groups move apart, and the witness loses their new files before anyone has read them. */
async function splitAndLoseFiles(network: SeedNetwork): Promise<void> {
  const { clock, random } = network.world
  network.moveGroups(() => random.below(2))
  await clock.advance(8_000)
  network.files.clear()
  await network.expectWhole(MINUTE_MS, 'after the loss of their files')
}

/**
 * One node after another stops before a rotation, and they return in the opposite order. The key
 * file of the first to return is lost, so it does not know that its key is old.
 */
async function missRotations(network: SeedNetwork): Promise<void> {
  const { clock } = network.world
  const absent = network.members.slice(1)
  for (const node of absent) {
    await node.stop()
    network.rotate()
    await clock.advance(8_000)
  }
  network.files.delete(`${NETWORK}/keys/${absent.at(-1)?.id}`)
  for (const node of absent.toReversed()) node.start()
  await network.expectWhole(MINUTE_MS, 'after missed rotations')
}

async function injectFault(network: SeedNetwork): Promise<void> {
  const { random, coverage } = network.world
  const { members } = network
  const node = members[random.below(members.length)] as SeedNode
  const faults = {
    'node stops': () => node.stop(),
    'node moves': async () => {
      await node.stop()
      node.start({ isMoved: true })
    },
    'two groups move': () => network.moveGroups(() => random.below(2)),
    'witness fails or returns': () => void (network.isWitnessUp = !network.isWitnessUp),
    'witness loses its files': () => network.files.clear(),
    'file is tampered with': async () => {
      await node.stop()
      await tamper(network, node)
    },
    'key is rotated': async () => {
      await node.stop()
      network.rotate()
    },
    'node is revoked': () => network.revoke(node),
  }
  const all = Object.entries(faults)
  const [what, inject] = all[random.below(all.length)] as (typeof all)[number]
  coverage.hit(what)
  await inject()
}

/** A connected network leaves the witness alone, although its revision keeps growing. */
async function checkIdle(network: SeedNetwork): Promise<void> {
  const { clock } = network.world
  const haveWritten = (): boolean => network.members.every(({ hasWritten }) => hasWritten)
  await network.expect(haveWritten, RECOVERY_MS, 'a failed write is not repeated')
  await clock.advance(10_000)
  const before = network.callsCount
  await clock.advance(MINUTE_MS)
  assert.equal(network.callsCount, before, 'an idle network has called the witness')
}
