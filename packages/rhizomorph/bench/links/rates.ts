/** Computes statistics from a timeline of deliveries. */
import type { Delivery } from './orders.ts'

interface Span {
  readonly fromMs: number
  readonly toMs: number
}

/** A rate counts as reached when a window of this length reaches it. */
const WINDOW_MS = 500
const STEP_MS = 5

/** Returns the number of bytes delivered by `atMs`. */
function bytesAt(deliveries: readonly Delivery[], atMs: number): number {
  return deliveries.findLast(([at]) => at <= atMs)?.[1] ?? 0
}

/** Returns the throughput between two times, in Mbit/s. */
export function rateBetween(deliveries: readonly Delivery[], { fromMs, toMs }: Span): number {
  const bytes = bytesAt(deliveries, toMs) - bytesAt(deliveries, fromMs)
  return (bytes * 8) / 1e3 / (toMs - fromMs)
}

/** Returns the throughput after the first `skippedMs`, in Mbit/s. */
export function rateOf(deliveries: readonly Delivery[], skippedMs: number): number {
  const fromMs = (deliveries[0]?.[0] ?? 0) + skippedMs
  return rateBetween(deliveries, { fromMs, toMs: endOf(deliveries) })
}

/** Returns the longest gap between deliveries that overlaps the span. */
export function longestGapMs(deliveries: readonly Delivery[], { fromMs, toMs }: Span): number {
  let longest = 0
  let before = deliveries[0]?.[0] ?? fromMs
  for (const [at] of deliveries) {
    if (at > fromMs && before < toMs) longest = Math.max(longest, at - before)
    before = at
  }
  return longest
}

/** Returns the time from `fromMs` to the next delivery, or `Infinity` if there is none. */
export function nextAfterMs(deliveries: readonly Delivery[], fromMs: number): number {
  const [at] = deliveries.find(([each]) => each > fromMs) ?? [Infinity]
  return at - fromMs
}

/**
 * Returns the time from `fromMs` until every 500 ms window up to `toMs` reaches `megabits`, or
 * `Infinity` if that never happens.
 */
export function settledAfterMs(
  deliveries: readonly Delivery[],
  { fromMs, toMs, megabits }: Span & { readonly megabits: number },
): number {
  const endMs = Math.min(toMs, endOf(deliveries)) - WINDOW_MS
  let settled = Infinity
  for (let at = endMs; at >= fromMs; at -= STEP_MS) {
    const rate = rateBetween(deliveries, { fromMs: at, toMs: at + WINDOW_MS })
    if (rate < megabits) break
    settled = at - fromMs
  }
  return settled
}

function endOf(deliveries: readonly Delivery[]): number {
  return deliveries.at(-1)?.[0] ?? 0
}
