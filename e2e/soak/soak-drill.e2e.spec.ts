import { type SoakReport, whyNotContained } from '@mycelium/drills/testing'
import { expect, it } from 'vitest'
import { DRILL_MS_MAX, runDrill } from '../support/drill-kit.ts'

const why = whyNotContained()

it.skipIf(why !== '')(
  `a soak mixes each kind of step, and counts the late answers${why && ` (not tried: ${why})`}`,
  { timeout: 4 * DRILL_MS_MAX },
  async ({ signal }) => {
    // The long form holds the aim. In so short a run, one stall of a busy machine would miss it.
    const args = ['soak', '--no-guest', '--minutes', '0.2', '--interval', '3', '--aim', '0']
    const report = await runDrill<SoakReport>(args, signal)
    expect(report, report.problem).toMatchObject({ ok: true, exitCode: 0 })
    const kinds = report.steps.map(({ kind }) => kind)
    expect(kinds.toSorted()).toEqual(['death', 'drain', 'settings', 'upgrade'])
    expect(report.promptPercent).toBeGreaterThan(0)
  },
)
