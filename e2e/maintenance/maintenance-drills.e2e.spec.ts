import { type MaintenanceReport, whyNotContained } from '@mycelium/drills/testing'
import { describe, expect, it } from 'vitest'
import { DRILL_MS_MAX, runDrill } from '../support/drill-kit.ts'

const why = whyNotContained()
const name = `the drills of maintenance${why && ` (not tried: ${why})`}`

describe.skipIf(why !== '')(name, { timeout: 2 * DRILL_MS_MAX }, () => {
  it('upgrades three machines under a client and a mounted volume', async ({ signal }) => {
    // The long form also runs all steps with a guest. `drain` is one of the soak, and is here to
    // save a second network.
    const steps = ['crash', 'manager', 'drain']
    const args = ['upgrade', '--no-guest', '--steps', steps.join()]
    const report = await runDrill<MaintenanceReport>(args, signal)
    expect(report, report.problem).toMatchObject({ ok: true, exitCode: 0 })
    expect(report.steps.map(({ kind }) => kind)).toEqual(steps)
    expect(report.steps[0]?.volumeWaitMs).toBeGreaterThan(0)
    expect(report.client?.requests).toBeGreaterThan(0)
  })
})
