import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { expect, test } from 'vitest'
import { MISTAKES } from '../sim/mistakes.ts'
import * as simulation from '../sim/storage.sim.ts'

const SEEDS = shortOrLong(40, 200)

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
  ]
  assertReached(coverage, rare)
  expect(coverage['whole again']).toBeGreaterThan(SEEDS * 0.9)
})

test('a failover whose source fails continues with a replica that connected late', () => {
  expect(simulation.simulate(553).coverage['whole again']).toBe(1)
})

test('a volume opened with one of three replicas, which is then wiped, recovers on reopen', () => {
  expect(simulation.simulate(6_479).coverage['whole again']).toBe(1)
})

test('each deliberately injected bug is detected', async ({ signal }) => {
  const args = [
    '--conditions=@mycelium/source',
    join(import.meta.dirname, 'programs/find-mistakes.ts'),
  ]
  const { stdout } = await promisify(execFile)(process.execPath, args, { signal })
  for (const { name } of MISTAKES) expect(stdout).toMatch(new RegExp(`${name} => violated: \\d`))
})
