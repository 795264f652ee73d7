import { type HealthReport, whyNotContained } from '@mycelium/drills/testing'
import { describe, it } from 'vitest'
import { DRILL_MS_MAX, runDrill } from './drill-kit.ts'

const why = process.geteuid?.() === 0 ? whyNotContained() : 'its disks need root'

describe.skipIf(why !== '')(
  `the health drill${why && ` (not tried: ${why})`}`,
  { timeout: DRILL_MS_MAX, concurrent: true },
  () => {
    it.for([
      ['leader', ['disk-hung', 'disk-full', 'disk-read-only']],
      ['follower', ['replica-deleted', 'disk-emptied', 'witness-lost']],
    ] as const)('sees each fault on the %s named', async ([role, faults], { expect, signal }) => {
      const args = ['health', '--faults', faults.join(), '--roles', role]
      const report = await runDrill<HealthReport>(args, signal)
      expect(report, report.problem).toMatchObject({ ok: true, exitCode: 0 })
      expect(report.trials).toMatchObject(faults.map((fault) => ({ fault, role })))
    })
  },
)
