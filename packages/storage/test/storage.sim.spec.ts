import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { expect, test } from 'vitest'
import { MISTAKES } from '../sim/mistakes.ts'
import * as simulation from '../sim/storage.sim.ts'

const SEEDS = shortOrLong(25, 200)

test(`${SEEDS} seeds keep the invariants and cover the rare events`, async () => {
  const { coverage } = await runSeeds(simulation, { packageName: 'storage', seeds: SEEDS })
  const rare = [
    'ended: fenced',
    'ended: failed',
    'recorded: full',
    'recorded: joining',
    'waiting: full',
    'waiting: record',
    'writes lost',
    'damaged everywhere',
    'erased',
    'a deputy answered',
    'a deputy came too late',
    'a flush of a deputy failed',
    'handed back unanswered',
    'a snapshot on some',
    'a snapshot on all',
    'a lost block is written again',
    'inherited: open',
    'inherited: closed',
    'the only copy in sync has a new id',
  ]
  assertReached(coverage, rare)
  // A volume recovers unless the faults have wiped the disk of every replica that was in sync.
  expect(coverage['whole again']).toBe(SEEDS - (coverage['every copy in sync was wiped'] ?? 0))
})

test('a failover whose source fails continues with a replica that connected late', () => {
  expect(simulation.simulate(553).coverage['whole again']).toBe(1)
})

test('a volume opened with one of three replicas, which is then wiped, recovers on reopen', () => {
  expect(simulation.simulate(6_479).coverage['whole again']).toBe(1)
})

test('a volume whose full log admits no rewrite of a lost block recovers on reopen', () => {
  const { coverage } = simulation.simulate(481)
  expect(coverage).toMatchObject({ 'reopened for a lost block': 1, 'whole again': 1 })
})

test.each([15, 55])('an open volume keeps an in-sync replica under its new id: seed %i', (seed) => {
  const { coverage } = simulation.simulate(seed)
  expect(coverage['inherited: open']).toBeGreaterThan(0)
  expect(coverage['whole again']).toBe(1)
})

test('a scrub repairs a replica that is dropped meanwhile for being slow', () => {
  expect(simulation.simulate(99).coverage['whole again']).toBe(1)
})

test('each deliberately injected bug is detected', async ({ signal }) => {
  const args = [
    '--conditions=@mycelium/source',
    join(import.meta.dirname, 'programs/find-mistakes.ts'),
  ]
  const { stdout } = await promisify(execFile)(process.execPath, args, { signal })
  for (const { name } of MISTAKES) expect(stdout).toMatch(new RegExp(`${name} => violated: \\d`))
})
