/** Decides when projects are checked for newer versions, and when they are updated. */
import type { UnixMs } from '@mycelium/interface'
import type { DAYS, UPDATED_PARTS } from '../../constants.ts'
import { type Payer, SHARE_LIMITS, shortageOf } from '../fair-share.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** How long a node runs before it makes a first check. What was just deployed is mostly current. */
export const FIRST_CHECK_MS: number = 6 * HOUR_MS
const HUB_PERIOD_MS = 6 * HOUR_MS

export type Part = (typeof UPDATED_PARTS)[number]

export interface UpdateWindow {
  /** The first minute and the one after the last, as `HH:MM`. */
  readonly from: string
  readonly to: string
  readonly timeZone: string
  /** The day on which it opens. It opens daily without one. */
  readonly day?: (typeof DAYS)[number] | undefined
  /** When it was set. */
  readonly since: UnixMs
}

/** A project's `off` overrides the network's window. */
export type Schedule = { readonly [Key in Part]?: UpdateWindow | 'off' | undefined }

/** The last attempt at a scheduled update. */
export interface Attempt {
  readonly at: UnixMs
  /** No further attempt is made before this time. */
  readonly until: UnixMs
  /** Why it has not led to an update, unless there was nothing newer. */
  readonly obstacle?: string | undefined
}

export interface HubRequests {
  readonly at: UnixMs
  readonly count: number
  readonly payer?: Payer
}

export function windowOf(
  part: Part,
  { own, network }: Record<'own' | 'network', Schedule | undefined>,
): UpdateWindow | undefined {
  const window = own?.[part] ?? network?.[part]
  return window === 'off' ? undefined : window
}

export function windowText({ from, to, timeZone, day }: UpdateWindow): string {
  return `${day ?? 'daily'} ${from}-${to} (${timeZone})`
}

/** True if a window that has opened at `opensAt` is of its day, and still wants an attempt. */
export function isAttemptDue(
  window: UpdateWindow,
  last: Attempt | undefined,
  { opensAt, now }: Record<'opensAt' | 'now', UnixMs>,
): boolean {
  if (last && last.at >= window.since && now < last.until && !isAhead(last.at, now)) return false
  return isOfDay(window, opensAt)
}

/** True if a window may open at this time, by its day of the week. */
export function isOfDay({ day, timeZone }: UpdateWindow, opensAt: UnixMs): boolean {
  const weekday = new Date(opensAt).toLocaleDateString('en-US', { timeZone, weekday: 'short' })
  return day === undefined || day === weekday.toLowerCase()
}

/** @param ranMs - for how long this node has been looking after projects */
export function isCheckDue(checkedAt: UnixMs | undefined, now: UnixMs, ranMs: number): boolean {
  if (checkedAt === undefined) return ranMs >= FIRST_CHECK_MS
  return now >= checkedAt + DAY_MS || isAhead(checkedAt, now)
}

/** Returns the requests that Docker Hub still counts. */
export function countedRequests(all: readonly HubRequests[] = [], now: UnixMs): HubRequests[] {
  return all.filter(({ at, count }) => count > 0 && Math.abs(now - at) < HUB_PERIOD_MS)
}

/**
 * Returns why a payer may not ask Docker Hub now, if there is a reason. For a daily check, each
 * request counts twice, so that those checks cannot keep windows from being used.
 */
export function hubObstacleOf(
  { payer, isDaily = false }: { readonly payer: Payer; readonly isDaily?: boolean },
  all: readonly HubRequests[] | undefined,
  now: UnixMs,
): string | undefined {
  const weight = isDaily ? 2 : 1
  const charges = countedRequests(all, now).map((one) => ({ ...one, count: weight * one.count }))
  const shortage = shortageOf(SHARE_LIMITS.hubRequests, charges, payer)
  const who = shortage === 'total' ? 'the network' : `the namespace ${payer}`
  return shortage && `${who} has used its share of Docker Hub's limit`
}

/** True for a time that a wrong clock has written. */
function isAhead(time: UnixMs, now: UnixMs): boolean {
  return time > now + DAY_MS
}
