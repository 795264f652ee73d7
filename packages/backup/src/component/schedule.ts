/** Decides when backups, tests and checks are due. */
import { lastDueAt } from '@mycelium/component/core'
import type { UnixMs } from '@mycelium/interface'

export const HOUR_MS = 3_600_000
export const DAY_MS: number = 24 * HOUR_MS
/** The time after which a failed backup is repeated, or another node stands in. */
const RETRY_MS = HOUR_MS

/** How often backups are read again, in days. */
export interface Intervals {
  /** The time between two tests, each of which downloads a whole backup. */
  readonly testDays: number
  /** The time in which the nightly checks read the whole repository. */
  readonly checkDays: number
}

/** The defaults for a directory, which costs nothing to read. */
export const LOCAL_INTERVALS: Intervals = { testDays: 7, checkDays: 30 }
/** Providers charge for downloads, and Wasabi allows only the stored size each month. */
const REMOTE_INTERVALS: Intervals = { testDays: 90, checkDays: 90 }

/** Returns the intervals of a target: those that its owner has set, or else the defaults. */
export function intervalsOf(target: {
  readonly url: string
  readonly testDays?: number | undefined
  readonly checkDays?: number | undefined
}): Intervals {
  const defaults = target.url.startsWith('file:') ? LOCAL_INTERVALS : REMOTE_INTERVALS
  const { testDays = defaults.testDays, checkDays = defaults.checkDays } = target
  return { testDays, checkDays }
}

/** Returns what an average month downloads at most, as a multiple of the stored size. */
export const monthlyDownloadsOf = ({ testDays, checkDays }: Intervals): number =>
  30 / testDays + 30 / checkDays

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
  /** The number of tests that have failed in a row. */
  readonly count?: number | undefined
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

/**
 * Returns true if the nightly run should test its backup. A failed test is repeated after a seventh
 * of the interval, and each further failure doubles that, up to the interval.
 */
export function isTestDue(
  { saved, tested, testFailure }: Outcomes,
  schedule: Schedule,
  now: UnixMs,
  { testDays }: Intervals = LOCAL_INTERVALS,
): boolean {
  const dueAt = lastDueAt(schedule, now)
  // The first run follows `backup to` at once, at a time when the machines may be busy.
  if (saved === undefined || schedule.since >= dueAt) return false
  // Half a day less keeps the tests to the same night, however long a run takes.
  if (!testFailure) return !isSince(tested?.time, now - (testDays - 0.5) * DAY_MS, now)
  const { time, count = 1 } = testFailure
  const days = Math.min(Math.ceil(testDays / 7) * 2 ** (count - 1), testDays)
  return !isSince(time, dueAt - (days - 1) * DAY_MS, now)
}

/** Returns true once a full node other than the usual one may do what is due. */
export function mayStandIn(schedule: Schedule, now: UnixMs): boolean {
  return now >= Math.max(lastDueAt(schedule, now), schedule.since) + RETRY_MS
}

/** Leaves out the backups that a wrong clock has dated ahead, unless those are all of them. */
export function withoutFuture<Backup extends { readonly time: UnixMs }>(
  backups: readonly Backup[],
  now: UnixMs,
): readonly Backup[] {
  const past = backups.filter(({ time }) => isSince(time, 0, now))
  return past.length > 0 ? past : backups
}

/** Returns which part of the repository, or of a disk, the night of this time reads. */
export function nightlyPart(
  now: UnixMs,
  parts = 30,
): { readonly part: number; readonly parts: number } {
  return { part: Math.floor(now / DAY_MS) % parts, parts }
}
