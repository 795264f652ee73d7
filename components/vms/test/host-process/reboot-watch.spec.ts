import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { BOOT_MS_MAX } from '../../src/core/health/reboot-timeline.ts'
import type { RebootPhase } from '../../src/core/health/reboot-phases.ts'
import { RebootWatch } from '../../src/host-process/reboot-watch.ts'

/** Returns the reports of a reboot whose guest ends after these phases, of one second each. */
async function reportsAfter(...phases: readonly RebootPhase[]): Promise<readonly object[]> {
  const clock = createVirtualClock()
  const reports: object[] = []
  const reporter = { rebooted: (report: object) => void reports.push(report) }
  {
    using watch = new RebootWatch({ clock, reporter }, { isProject: true })
    watch.followsFailure()
    for (const phase of phases) {
      watch.ended(phase)
      await clock.advance(1_000)
    }
  }
  await clock.advance(BOOT_MS_MAX)
  return reports
}

it('reports the first phases of a guest that ends before it has answered', async () => {
  expect(await reportsAfter('lease', 'QEMU', 'kernel')).toMatchObject([
    { phasesMs: { QEMU: 1_000, kernel: 1_000 }, isUnfinished: true },
  ])
})

it('reports a guest that has answered only once', async () => {
  const reports = await reportsAfter('lease', 'QEMU', 'first answer')
  expect(reports).toMatchObject([{ isUnfinished: false }])
})

it('reports nothing if the guest has not booted', async () => {
  expect(await reportsAfter('lease', 'volume')).toEqual([])
})
