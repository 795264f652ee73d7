import { type MaintenanceReport, whyNotContained } from '@mycelium/drills/testing'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { DRILL_MS_MAX, runDrill } from '../support/drill-kit.ts'

const why = whyNotContained()
const name = `the drills of maintenance${why && ` (not tried: ${why})`}`

describe.skipIf(why !== '')(name, { timeout: DRILL_MS_MAX * shortOrLong(2, 4) }, () => {
  it('upgrades three machines under a client and a mounted volume', async ({ signal }) => {
    // The short form borrows a step of the soak, which saves a second network.
    const steps = shortOrLong(
      ['crash', 'manager', 'drain'],
      ['upgrade', 'crash', 'hang', 'manager'],
    )
    const args = ['upgrade', '--no-guest', '--steps', steps.join()]
    const report = await runDrill<MaintenanceReport>(args, signal)
    expect(report, report.problem).toMatchObject({ ok: true, exitCode: 0 })
    expect(report.steps.map(({ kind }) => kind)).toEqual(steps)
    expect(report.steps[0]?.volumeWaitMs).toBeGreaterThan(0)
    expect(report.client?.requests).toBeGreaterThan(0)
  })
})
