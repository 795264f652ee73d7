/** Decides which backups are no longer needed. */
import { checkRange, type UnixMs } from '@mycelium/interface'

/** How many periods keep their newest backup. Only periods that have a backup count. */
export interface RetentionPolicy {
  /** @default 7 */
  readonly days?: number
  /** @default 4 */
  readonly weeks?: number
  /** @default 6 */
  readonly months?: number
  /**
   * The ids of further backups to keep, such as the newest one that passed a test.
   * @default none
   */
  readonly keep?: readonly string[]
}

/** What retention needs to know of a backup. */
export interface Dated {
  readonly id: string
  readonly name: string
  readonly time: UnixMs
}

const DAY_MS = 86_400_000
/** The Unix epoch was a Thursday, and weeks begin on Monday. */
const EPOCH_WEEKDAY = 3

const dayOf = (time: UnixMs): number => Math.floor(time / DAY_MS)
const weekOf = (time: UnixMs): number => Math.floor((dayOf(time) + EPOCH_WEEKDAY) / 7)
const monthOf = (time: UnixMs): number =>
  12 * new Date(time).getUTCFullYear() + new Date(time).getUTCMonth()

/**
 * Returns the backups that the policy does not keep, in their given order. Each name is judged by
 * itself, and always keeps its newest backup. Periods are in UTC. The current time plays no part,
 * so nothing expires while no backups are made.
 *
 * @throws {RangeError} a field is unknown, or a number of periods is negative or no integer
 */
export function selectExpired<Backup extends Dated>(
  backups: readonly Backup[],
  { days = 7, weeks = 4, months = 6, keep = [], ...others }: RetentionPolicy = {},
): Backup[] {
  // A misspelt field would let backups expire that its author meant to keep.
  const [unknown] = Object.keys(others)
  if (unknown) throw new RangeError(`policy must have days, weeks, months or keep, got ${unknown}`)
  for (const [name, count] of Object.entries({ days, weeks, months }))
    checkRange(name, count, [0, Number.MAX_SAFE_INTEGER])
  const rules = [
    [dayOf, Math.max(days, 1)],
    [weekOf, weeks],
    [monthOf, months],
  ] as const
  const kept = new Set(keep)
  // Of two backups with the same time, the later one in the list counts as newer.
  const newestFirst = backups.toSorted((one, other) => one.time - other.time).toReversed()
  for (const ofName of Map.groupBy(newestFirst, ({ name }) => name).values()) {
    for (const [periodOf, count] of rules) {
      const periods = [...Map.groupBy(ofName, ({ time }) => periodOf(time)).values()]
      for (const [newest] of periods.slice(0, count)) if (newest) kept.add(newest.id)
    }
  }
  return backups.filter(({ id }) => !kept.has(id))
}
