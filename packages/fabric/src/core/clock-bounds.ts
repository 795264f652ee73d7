/** Bounds a peer's wall clock from requests whose delay in each direction is unknown. */
import type { MonotonicMs, UnixMs } from '@mycelium/interface'

/** How fast two clocks can drift apart: each is slewed by at most 500 ppm (RFC 5905). */
const DRIFT_MAX = 0.001

/** The range of a peer's wall-clock time minus our monotonic time, as it was at `at`. */
export interface ClockBounds {
  readonly leastMs: number
  readonly mostMs: number
  readonly at: MonotonicMs
}

/** A time that a peer has read between `askedAt` and `at`, and rounded down to `stepMs`. */
export interface ClockAnswer {
  readonly unixMs: UnixMs
  readonly stepMs: number
  readonly askedAt: MonotonicMs
  readonly at: MonotonicMs
}

export function boundsOf({ unixMs, stepMs, askedAt, at }: ClockAnswer): ClockBounds {
  return { leastMs: unixMs - at, mostMs: unixMs + stepMs - askedAt, at }
}

/**
 * Narrows new bounds by earlier ones, so that one slow answer does not hide a known difference. If
 * they contradict each other, the peer's clock has been set, and only the new ones count.
 */
export function narrowed(now: ClockBounds, before: ClockBounds = now): ClockBounds {
  const driftMs = DRIFT_MAX * (now.at - before.at)
  const leastMs = Math.max(now.leastMs, before.leastMs - driftMs)
  const mostMs = Math.min(now.mostMs, before.mostMs + driftMs)
  return leastMs <= mostMs ? { leastMs, mostMs, at: now.at } : now
}

/** @param ownMs - our wall-clock time minus our monotonic time */
export function offsetOf(
  { leastMs, mostMs }: ClockBounds,
  ownMs: number,
): { readonly aheadMs: number; readonly errorMs: number } {
  return {
    aheadMs: Math.round((leastMs + mostMs) / 2 - ownMs),
    errorMs: Math.ceil((mostMs - leastMs) / 2),
  }
}
