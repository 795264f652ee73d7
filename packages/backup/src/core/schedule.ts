/** Decides when backups, tests and checks are due, and what to say of those that went wrong. */
import type { UnixMs } from '@mycelium/interface'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
export const DAY_MS: number = 24 * HOUR_MS
/** The time after which a failed backup is repeated, or another node stands in. */
const RETRY_MS = HOUR_MS
/** The interval between tests. It is under a week, so that they keep to one night of the week. */
const TEST_MS = 6.5 * DAY_MS
/** The ages at which a backup and a test count as late. */
const LATE_SAVE_MS = 30 * HOUR_MS
const LATE_TEST_MS = 9 * DAY_MS

export interface Schedule {
  /** The time of day, as `03:00`. */
  readonly at: string
  /** An IANA time zone. */
  readonly timeZone: string
  /** When backups to this target began. */
  readonly since: UnixMs
}

export interface Failure {
  readonly time: UnixMs
  readonly message: string
  /** True if a test could not begin, which says nothing about the backup. */
  readonly isSkipped?: boolean | undefined
}

/** The latest outcomes for one thing that is backed up. A success clears the failure before it. */
export interface Outcomes {
  readonly saved?: { readonly time: UnixMs } | undefined
  /** When it was first saved. */
  readonly since?: UnixMs | undefined
  readonly saveFailure?: Failure | undefined
  readonly tested?: { readonly time: UnixMs } | undefined
  readonly testFailure?: Failure | undefined
}

/** Returns the last moment, up to `now`, at which the nightly run was to begin. */
export function lastDueAt({ at, timeZone }: Schedule, now: UnixMs): UnixMs {
  const minutesOf = (time: string): number =>
    60 * Number(time.slice(0, 2)) + Number(time.slice(3, 5))
  const local = new Date(now).toLocaleTimeString('en-GB', { timeZone, hourCycle: 'h23' })
  const elapsedMs = ((minutesOf(local) - minutesOf(at)) * MINUTE_MS + DAY_MS) % DAY_MS
  return now - (now % MINUTE_MS) - elapsedMs
}

/** Returns true if a time lies between `since` and now. One far ahead came from a wrong clock. */
export function isSince(time: UnixMs | undefined, since: UnixMs, now: UnixMs): boolean {
  return time !== undefined && time >= since && time <= now + DAY_MS
}

/** Returns true if the nightly run should back this up now. */
export function isSaveDue(
  { saved, saveFailure }: Outcomes,
  schedule: Schedule,
  now: UnixMs,
): boolean {
  if (saveFailure) return !isSince(saveFailure.time, now - RETRY_MS, now)
  return !isSince(saved?.time, lastDueAt(schedule, now), now)
}

/** Returns true if the nightly run should test its backup. A failed test is repeated each night. */
export function isTestDue(
  { saved, tested, testFailure }: Outcomes,
  schedule: Schedule,
  now: UnixMs,
): boolean {
  const dueAt = lastDueAt(schedule, now)
  // The first run follows `backup to` at once, at a time when the machines may be busy.
  if (saved === undefined || schedule.since >= dueAt) return false
  if (testFailure) return !isSince(testFailure.time, dueAt, now)
  return !isSince(tested?.time, now - TEST_MS, now)
}

/** Returns true once a full node other than the usual one may do what is due. */
export function mayStandIn(schedule: Schedule, now: UnixMs): boolean {
  return now >= Math.max(lastDueAt(schedule, now), schedule.since) + RETRY_MS
}

export interface Problem {
  readonly name:
    | 'backup-failed'
    | 'backup-none'
    | 'backup-late'
    | 'backup-test-failed'
    | 'backup-untested'
  /** It follows the name of what is backed up. */
  readonly message: string
}

/** Returns what is wrong with one thing's backups, worst first. */
export function problemsOf(
  { saved, since, saveFailure, tested, testFailure }: Outcomes,
  now: UnixMs,
): Problem[] {
  const problems: Problem[] = []
  const days = (time: UnixMs): number => Math.floor((now - time) / DAY_MS)
  if (saveFailure)
    problems.push({ name: 'backup-failed', message: `was not backed up: ${saveFailure.message}` })
  else if (saved === undefined) problems.push({ name: 'backup-none', message: 'has no backup yet' })
  else if (now > saved.time + LATE_SAVE_MS) {
    const hours = Math.floor((now - saved.time) / HOUR_MS)
    problems.push({ name: 'backup-late', message: `was last backed up ${hours} hours ago` })
  }
  if (testFailure?.isSkipped)
    problems.push({
      name: 'backup-untested',
      message: `has an untested backup: ${testFailure.message}`,
    })
  else if (testFailure)
    problems.push({
      name: 'backup-test-failed',
      message: `failed its restore test: ${testFailure.message}`,
    })
  else if (tested && now > tested.time + LATE_TEST_MS)
    problems.push({
      name: 'backup-untested',
      message: `was last restored for a test ${days(tested.time)} days ago`,
    })
  else if (!tested && now > (since ?? now) + LATE_TEST_MS)
    problems.push({ name: 'backup-untested', message: 'was never restored for a test' })
  return problems
}

/** Leaves out the backups that a wrong clock has dated ahead, unless those are all of them. */
export function withoutFuture<Backup extends { readonly time: UnixMs }>(
  backups: readonly Backup[],
  now: UnixMs,
): readonly Backup[] {
  const past = backups.filter(({ time }) => isSince(time, 0, now))
  return past.length > 0 ? past : backups
}

/** Returns which thirtieth of the repository, and of each disk, the night of this time reads. */
export function nightlyPart(now: UnixMs): { readonly part: number; readonly parts: number } {
  return { part: Math.floor(now / DAY_MS) % 30, parts: 30 }
}
