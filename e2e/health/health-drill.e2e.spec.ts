import { type HealthReport, whyNotContained } from '@mycelium/drills/testing'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { describe, it } from 'vitest'
import { DRILL_MS_MAX, runDrill } from '../support/drill-kit.ts'

const why = process.geteuid?.() === 0 ? whyNotContained() : 'its disks need root'

type Trials = readonly (readonly [role: string, faults: readonly string[]])[]

const TRIALS = shortOrLong<Trials>(
  [['follower', ['replica-deleted', 'disk-hung', 'disk-full', 'witness-lost']]],
  [
    ['leader', ['disk-hung', 'disk-full', 'disk-read-only']],
    ['follower', ['replica-deleted', 'disk-emptied', 'witness-lost']],
  ],
)

describe.skipIf(why !== '')(
  `the health drill${why && ` (not tried: ${why})`}`,
  { timeout: DRILL_MS_MAX, concurrent: true },
  () => {
    it.for(TRIALS)(
      'sees each fault on the %s named',
      async ([role, faults], { expect, signal }) => {
        const args = ['health', '--faults', faults.join(), '--roles', role]
        const report = await runDrill<HealthReport>(args, signal)
        const failure = JSON.stringify([report.problem, report.logs], undefined, 2)
        expect(report, failure).toMatchObject({ ok: true, exitCode: 0 })
        expect(report.trials).toMatchObject(faults.map((fault) => ({ fault, role })))
      },
    )
  },
)
