/**
 * Simulates two machines with a witness, of which one is sick. Hung disks and paused processes are
 * first mixed with the faults of `pair.sim.ts`, under the same invariants.
 *
 * Then each kind of stall lasts on its own, and the pair must make progress. If either disk hangs,
 * the other machine writes within seconds. A slow disk, a hung witness and a short pause of both
 * machines cause no election. Unless the machines were also paused or cut off, no lease is lost.
 */
import assert from 'node:assert/strict'
import { chooseSwarm, createWorld, type SimulationResult } from '@mycelium/simulator'
import { PAIR_LEASE_MS_MIN } from '../src/core/witness/pair-standing.ts'
import { FAULT_MS_MAX, FAULTS, STALLS } from './pair/faults.ts'
import { Garden } from './pair/garden.ts'
import type { Machine } from './pair/machine.ts'
import { anyOf, befall, heal, pairUp } from './pair/phases.ts'

export const name = 'pair-stalls'

const FAULT_COUNT = 8
const HANG_COUNT = 4
/** A disk counts as hung after 2 s. The rest is for the witness, an election and the next write. */
const WRITE_MS_MAX = 3_500
/** The same if the hang is found only by an election, which then has to be repeated. */
const WRITE_AFTER_ELECTION_MS_MAX = 9_000
const SLOW_SYNC_MS = 300

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  const has = chooseSwarm(world, ['slow disks', 'machine probes'])
  const garden = new Garden(world, {
    hasProbes: has.has('machine probes'),
    hasSpare: false,
    syncMsMax: has.has('slow disks') ? 100 : 5,
    loadMsMax: 200,
  })
  for (const machine of garden.machines) machine.start()
  await pairUp(garden)
  const faults = { ...FAULTS, ...STALLS }
  await befall(garden, { faults, always: Object.keys(STALLS), count: FAULT_COUNT })
  await garden.run(FAULT_MS_MAX)
  await heal(garden)
  for (let count = 0; count < HANG_COUNT; count++) await hangOneDisk(garden)
  await stallHarmlessly(garden)
  return world.result()
}

/** Returns a function that checks that the machine still has a lease that it acquires now. */
async function holdLease(
  garden: Garden,
  { life, standing }: Machine,
): Promise<() => Promise<void>> {
  assert.ok(life !== undefined)
  const init = { ttlMs: standing?.leaseTtlMs ?? PAIR_LEASE_MS_MIN, record: new Uint8Array() }
  const lease = await garden.during(life.leases.acquire(`guest-${garden.judge.agreed}`, init))
  return async () => {
    await garden.run(init.ttlMs)
    assert.ok(!lease.lost.aborted, 'a lease was lost')
    await garden.during(lease.release())
  }
}

async function pauseBoth(garden: Garden, ms: number): Promise<void> {
  for (const { process } of garden.machines) process?.pause()
  await garden.run(ms)
  for (const { process } of garden.machines) process?.resume()
}

/** Hangs a disk while nobody writes, so that its machine does not know it at first. */
async function hangOneDisk(garden: Garden): Promise<void> {
  const { machines, world } = garden
  const { random, coverage } = world
  const { leader, follower } = await garden.whole()
  const [sick, well] = random.below(2) === 0 ? [leader, follower] : [follower, leader]
  const upset = anyOf(random, ['nothing', 'a pause', 'a cut'] as const)
  const checkLease = upset === 'nothing' && (await holdLease(garden, anyOf(random, machines)))
  coverage.hit(`the disk of the ${sick === leader ? 'leader' : 'follower'} hangs, and ${upset}`)
  for (const machine of machines) machine.isQuiet = true
  await garden.run(1_000)
  sick.isDiskStuck = true
  if (upset === 'a pause') await pauseBoth(garden, 2_000 + random.below(2_000))
  if (upset === 'a cut') {
    garden.part()
    await garden.run(random.below(4_000))
    garden.mend()
  }
  await garden.run(random.below(5_000))
  for (const machine of machines) machine.isQuiet = false
  await garden.writes(well, checkLease ? WRITE_MS_MAX : WRITE_AFTER_ELECTION_MS_MAX)
  if (checkLease) await checkLease()
  sick.isDiskStuck = false
}

async function stallHarmlessly(garden: Garden): Promise<void> {
  const { machines, places, world } = garden
  const { leader } = await garden.whole()
  const checkLease = await holdLease(garden, anyOf(world.random, machines))
  const term = leader.life?.replica.raft.state.term
  const check = async (what: string): Promise<void> => {
    await garden.run(3_000)
    await garden.writes(leader, WRITE_MS_MAX)
    assert.equal(leader.life?.replica.raft.state.term, term, `${what} has caused an election`)
  }
  anyOf(world.random, machines).syncMsMin = SLOW_SYNC_MS
  await check('a slow disk')
  for (const place of places) place.answerMs = 3_600_000
  await garden.checkPlaces()
  await check('a hung witness')
  await pauseBoth(garden, 1_000 + world.random.below(800))
  await check('a short pause')
  await checkLease()
}
