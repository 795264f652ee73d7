/** Finds what is wrong with the backups. */
import type { Finding } from '@mycelium/component'
import type { UnixMs } from '@mycelium/interface'
import { renderSize } from '@mycelium/storage/component'
import { DAY_MS, HOUR_MS, type Intervals, LOCAL_INTERVALS, type Outcomes } from './schedule.ts'
import { NETWORK_KEY, subjectOf } from './constants.ts'
import { FINDINGS } from './findings.ts'
import type { Item, Target } from './store.ts'

/** The age at which a backup is late. */
const LATE_SAVE_MS = 30 * HOUR_MS
/** How long a test may be overdue before it is late. */
const LATE_TEST_DAYS = 2
/** The part of a store across a bridge whose use is a problem. */
const NEARLY_FULL = 0.8

/** Returns what is wrong with one thing's backups, worst first. */
export function problemsOf(
  key: string,
  outcomes: Outcomes,
  now: UnixMs,
  intervals: Intervals = LOCAL_INTERVALS,
): Finding[] {
  const isNetwork = key === NETWORK_KEY
  const named = { what: subjectOf(key), disk: isNetwork ? '' : key, startsWithWord: isNetwork }
  return [
    saveProblemOf(named, outcomes, now),
    testProblemOf(named, outcomes, now, intervals),
  ].flatMap((one) => one ?? [])
}

type Named = Readonly<Record<'what' | 'disk', string> & { startsWithWord: boolean }>

function saveProblemOf(
  named: Named,
  { saved, saveFailure }: Outcomes,
  now: UnixMs,
): Finding | undefined {
  if (saveFailure) return FINDINGS['backup-failed']({ ...named, error: saveFailure.message })
  if (saved === undefined) return FINDINGS['backup-none'](named)
  if (now <= saved.time + LATE_SAVE_MS) return undefined
  return FINDINGS['backup-late']({ ...named, hours: Math.floor((now - saved.time) / HOUR_MS) })
}

function testProblemOf(
  named: Named,
  { since, tested, testFailure }: Outcomes,
  now: UnixMs,
  { testDays }: Intervals,
): Finding | undefined {
  if (testFailure) {
    const kind = testFailure.isSkipped ? 'test-skipped' : 'backup-test-failed'
    return FINDINGS[kind]({ ...named, error: testFailure.message })
  }
  if (now <= (tested?.time ?? since ?? now) + (testDays + LATE_TEST_DAYS) * DAY_MS) return undefined
  if (!tested) return FINDINGS['never-tested'](named)
  return FINDINGS['test-late']({ ...named, days: Math.floor((now - tested.time) / DAY_MS) })
}

export function repositoryProblems({
  damage,
  maintenanceFailure,
  usage,
}: Partial<Item>): Finding[] {
  const problems: Finding[] = []
  if (usage && usage.usedBytes >= NEARLY_FULL * usage.sizeBytes) {
    const [used, size] = [renderSize(usage.usedBytes), renderSize(usage.sizeBytes)]
    problems.push(FINDINGS['backup-space']({ used, size }))
  }
  if (damage) problems.push(FINDINGS['backup-damaged']({ damage }))
  if (maintenanceFailure)
    problems.push(FINDINGS['backup-maintenance']({ error: maintenanceFailure.message }))
  return problems
}

export function pauseProblems({ recovery }: Target): Finding[] {
  if (!recovery?.pending.length)
    return [FINDINGS[recovery ? 'paused-after-recovery' : 'backup-paused']()]
  return recovery.pending.map(({ key: disk, problem }) =>
    problem === undefined
      ? FINDINGS['backup-recovering']({ disk })
      : FINDINGS['recovery-stuck']({ disk, problem }),
  )
}
