import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { expect, test } from 'vitest'
import * as decisions from '../sim/decisions.sim.ts'
import { MISTAKES } from '../sim/decisions/mistakes.ts'
import { VOTING_TRICKS } from '../sim/decisions/byzantine-voters.ts'
import { WORKING_TRICKS } from '../sim/decisions/byzantine-workers.ts'

const SEEDS = shortOrLong(12, 200)

test(`${SEEDS} seeds: one decision per height, no honest node convicted`, async () => {
  const { coverage } = await runSeeds(decisions, { packageName: 'consensus', seeds: SEEDS })
  const rare = [
    ...[...VOTING_TRICKS, ...WORKING_TRICKS, 'two seals', 'leads with 2'].map(
      (it) => `liar: ${it}`,
    ),
    ...['votes', 'commitments', 'seals', 'opening'].map((it) => `evidence: ${it}`),
    ...['admitted', 'agreed', 'contradicted', 'lied', 'idle', 'pardoned'].map(
      (it) => `trust: ${it}`,
    ),
    ...[
      'all crashed',
      'folder lost',
      'folders lost in turn',
      'want',
      'ask',
      'height of several views',
      'a fork convicts',
    ],
  ]
  assertReached(coverage, rare)
})

test('each deliberately injected bug is detected', async ({ signal }) => {
  const program = join(import.meta.dirname, 'programs/put-back.ts')
  const args = ['--conditions=@mycelium/source', program, 'decisions']
  const { stdout } = await promisify(execFile)(process.execPath, args, { signal })
  expect(stdout.trim().split('\n')).toEqual(
    MISTAKES.map(({ name, foundAs }): unknown => expect.stringContaining(`${name}: ${foundAs}`)),
  )
})
