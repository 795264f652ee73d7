/**
 * Simulates two machines with a witness, using the real replica. The faults are power cuts,
 * restarts, freezes, partitions, slow disks, disk rollbacks and false verdicts of probes, and a
 * witness that is slow, unreachable, full, late, rolled back or unmounted. In some seeds a third
 * machine replaces one of the two.
 *
 * The invariants: a term has one leader; applied entries never change; no read is stale; only the
 * run that created the newest record acts for a witness voter; and what that voter acknowledged is
 * on the holder's disk, and on both disks while the vote is free. After the faults, both machines
 * must report that either may fail. Then one does, and the other must write within 3 s and keep its
 * lease.
 */
import assert from 'node:assert/strict'
import { chooseSwarm, createWorld, type SimulationResult } from '@mycelium/simulator'
import { PAIR_LEASE_MS_MIN } from '../src/core/witness/pair-standing.ts'
import { FAULTS } from './pair/faults.ts'
import { Garden } from './pair/garden.ts'
import { befall, BETWEEN_FAULTS_MS_MAX, heal, pairUp } from './pair/phases.ts'

export const name = 'pair'

const FAULT_COUNT = 24
const NEXT_WRITE_MS_MAX = 3_000

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  const has = chooseSwarm(world, [
    'spare',
    'slow disks',
    'bad network',
    'place late',
    'idle',
    'machine probes',
  ])
  const garden = new Garden(world, {
    hasProbes: has.has('machine probes'),
    hasSpare: has.has('spare'),
    syncMsMax: has.has('slow disks') ? 100 : 5,
    loadMsMax: has.has('idle') ? 600 : 200,
  })
  for (const machine of garden.machines) machine.start()
  // Some faults meet a pair that is still forming.
  await garden.run(world.random.below(4_000))
  if (world.random.below(4) > 0) await pairUp(garden)
  if (has.has('bad network')) {
    world.network.setFaults({ delayMsMax: 150, lossPerMille: 50, reorders: true })
  }
  if (has.has('place late')) for (const place of garden.places) place.weather = 'late'
  const endVerdicts = has.has('machine probes') ? misjudgeOften(garden) : undefined
  await befall(garden, { faults: FAULTS, always: ['power cut', 'cut'], count: FAULT_COUNT })
  endVerdicts?.()
  await heal(garden)
  await loseOne(garden)
  world.coverage.hit('entries', garden.judge.agreed)
  return world.result()
}

/** Has probes report live machines as down, until the returned function is called. */
function misjudgeOften({ world, machines }: Garden): () => void {
  const { clock, coverage } = world
  const random = world.random.fork('verdicts')
  let cancel: () => void
  const again = (): void => {
    cancel = clock.schedule(clock.now() + random.below(BETWEEN_FAULTS_MS_MAX), () => {
      coverage.hit('false verdict')
      for (const { life } of machines) if (random.below(2) === 0) life?.probes.misjudge()
      again()
    })
  }
  again()
  return () => cancel()
}

async function loseOne(garden: Garden): Promise<void> {
  const { random, coverage } = garden.world
  const { leader, follower } = await garden.whole()
  const [dead, left] = random.below(2) === 0 ? [leader, follower] : [follower, leader]
  const ttlMs = left.standing?.leaseTtlMs ?? PAIR_LEASE_MS_MIN
  assert.ok(left.life !== undefined)
  const lease = await garden.during(
    left.life.leases.acquire('guest', { ttlMs, record: new Uint8Array() }),
  )
  await garden.run(random.below(ttlMs))
  await garden.whole()
  dead.crash()
  coverage.hit(dead === leader ? 'the leader dies' : 'the follower dies')
  await garden.writes(left, NEXT_WRITE_MS_MAX)
  await garden.run(ttlMs)
  assert.ok(!lease.lost.aborted, 'the survivor has lost its lease')
}
