import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import * as results from '../../sim/results.sim.ts'
import { TRICKS } from '../../sim/results/byzantine-peer.ts'
import { MISTAKES } from '../../sim/results/mistakes.ts'

const SEEDS = shortOrLong(70, 200)

it(`${SEEDS} seeds: no wrong or copied result is accepted, no honest node convicted`, async () => {
  const { coverage } = await runSeeds(results, { packageName: 'consensus', seeds: SEEDS })
  const kinds = ['commitments', 'seals', 'opening', 'result']
  for (const event of [
    ...TRICKS.map((trick) => `liar: ${trick}`),
    ...kinds.flatMap((kind) => [`evidence: ${kind}`, `forgery refused: ${kind}`]),
    ...['guess failed', 'no-result', 'process crashed', 'clock leapt', 'message lost'],
  ]) {
    expect(coverage[event] ?? 0, event).toBeGreaterThan(shortOrLong(0, 5))
  }
})

it('each deliberately injected bug is detected', async () => {
  const program = join(import.meta.dirname, '../programs/put-back.ts')
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--conditions=@mycelium/source',
    program,
    'results',
  ])
  expect(stdout.trim().split('\n')).toEqual(
    MISTAKES.map(({ name, foundAs }): unknown => expect.stringContaining(`${name}: ${foundAs}`)),
  )
})
