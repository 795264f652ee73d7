import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { expect, test } from 'vitest'
import * as founding from '../sim/founding.sim.ts'
import { MISTAKES } from '../sim/founding/mistakes.ts'

const SEEDS = shortOrLong(100, 2_000)

test(`${SEEDS} seeds: one log is founded, and emptied members return to it`, async () => {
  const { coverage } = await runSeeds(founding, { packageName: 'consensus', seeds: SEEDS })
  assertReached(coverage, ['founded', 'blocked by a liar', 'an emptied member returns'])
})

test('each deliberately injected bug is detected', async ({ signal }) => {
  const program = join(import.meta.dirname, 'programs/put-back.ts')
  const args = ['--conditions=@mycelium/source', program, 'founding']
  const { stdout } = await promisify(execFile)(process.execPath, args, { signal })
  expect(stdout.trim().split('\n')).toEqual(
    MISTAKES.map(({ name, foundAs }): unknown => expect.stringContaining(`${name}: ${foundAs}`)),
  )
})
