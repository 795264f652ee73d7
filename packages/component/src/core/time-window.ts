/** Times of day at which the network works by itself. */
import type { UnixMs } from '@mycelium/interface'

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const WINDOW = /^((?:[01]\d|2[0-3]):[0-5]\d)-((?:[01]\d|2[0-3]):[0-5]\d)$/

/** A part of each day. It may span midnight. */
export interface TimeWindow {
  /** The first minute and the one after the last, as `HH:MM`. */
  readonly from: string
  readonly to: string
  /** An IANA time zone. */
  readonly timeZone: string
}

/** Reads a text such as `03:00-05:00`, in this machine's time zone. */
export function parseTimeWindow(text: string): TimeWindow | undefined {
  const [, from, to] = WINDOW.exec(text) ?? []
  if (from === undefined || to === undefined) return undefined
  return { from, to, timeZone: new Intl.DateTimeFormat().resolvedOptions().timeZone }
}

/** Returns what is wrong with a window whose times are well-formed, if anything. */
export function windowComplaint({ from, to, timeZone }: TimeWindow): string | undefined {
  if (from === to) return 'the two times of day must differ'
  try {
    Intl.DateTimeFormat('en', { timeZone })
    return undefined
  } catch {
    return 'the time zone is unknown: use one such as Europe/Berlin'
  }
}

/** Returns the last moment, up to `now`, at which it was the time of day `at`. */
export function lastDueAt(
  { at, timeZone }: { readonly at: string; readonly timeZone: string },
  now: UnixMs,
): UnixMs {
  const local = new Date(now).toLocaleTimeString('en-GB', { timeZone, hourCycle: 'h23' })
  return now - (now % MINUTE_MS) - msBetween(at, local)
}

/** Returns when a window has opened and will close, or undefined if it is closed now. */
export function openSpanOf(
  { from, to, timeZone }: TimeWindow,
  now: UnixMs,
): { readonly opensAt: UnixMs; readonly closesAt: UnixMs } | undefined {
  const opensAt = lastDueAt({ at: from, timeZone }, now)
  const closesAt = opensAt + msBetween(from, to)
  return now < closesAt ? { opensAt, closesAt } : undefined
}

function msBetween(from: string, to: string): number {
  const minutesOf = (time: string): number =>
    60 * Number(time.slice(0, 2)) + Number(time.slice(3, 5))
  return ((minutesOf(to) - minutesOf(from)) * MINUTE_MS + DAY_MS) % DAY_MS
}
