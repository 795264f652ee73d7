/** Runs the shared state drill on two nodes and a witness, with and without known bugs. */
import { type PairReport, whyNotContained } from '@mycelium/drills/testing'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { describe, it, vi } from 'vitest'
import { DRILL_MS_MAX, runDrill } from '../support/drill-kit.ts'

const drill = (args: readonly string[], signal: AbortSignal, bug?: string) =>
  runDrill<PairReport>(['state', '--two', ...args], signal, bug)

const why = whyNotContained()
const name = `two daemons and a witness${why && ` (not tried: ${why})`}`

// Drills mostly wait, but more than two at once would starve each other during startup.
vi.setConfig({ maxConcurrency: 2 })

describe.skipIf(why !== '')(name, { timeout: DRILL_MS_MAX, concurrent: true }, () => {
  it('stay available when status says so, and lose no data', async ({ expect, signal }) => {
    const report = await drill(['--faults', '6'], signal)
    expect(report, report.problem).toMatchObject({ ok: true, lost: 0, exitCode: 0 })
    expect(report.faults).toHaveLength(6)
    expect(report.faults.find(({ place }) => place === 'full')).toMatchObject({
      writeAgainMs: null,
      status: expect.stringContaining('finds the witness full') as string,
    })
  })

  // The simulation finds the same bugs, so only the long form shows that the drill does too.
  const bugs = [
    ['the vote is taken in the folder on which the NAS is not mounted', 'empty'],
    ['a vote that another holds is taken after a time', 'well'],
    ['the bucket replaces records', 'well'],
  ] as const
  it.for(shortOrLong([], [...bugs]))(
    'fail the drill if %s',
    async ([bug, place], { expect, signal }) => {
      const report = await drill(['--faults', '4', '--kinds', 'cut', '--place', place], signal, bug)
      expect(report.problem).toMatch(/acknowledges writes, and must not/)
      expect(report.exitCode).toBe(1)
    },
  )
})
