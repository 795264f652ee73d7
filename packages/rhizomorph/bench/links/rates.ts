/** Computes statistics from a timeline of deliveries. */
import type { Delivery } from './orders.ts'

interface Span {
  readonly fromMs: number
  readonly toMs: number
}

/** A rate counts as reached when a window of this length reaches it. */
const WINDOW_MS = 500
const STEP_MS = 5

/** Bytes that had been delivered at `atMs`. */
function bytesAt(deliveries: readonly Delivery[], atMs: number): number {
  return deliveries.findLast(([at]) => at <= atMs)?.[1] ?? 0
}

/** Megabits in a second between two moments. */
export function rateBetween(deliveries: readonly Delivery[], { fromMs, toMs }: Span): number {
  const bytes = bytesAt(deliveries, toMs) - bytesAt(deliveries, fromMs)
  return (bytes * 8) / 1e3 / (toMs - fromMs)
}

/** Megabits in a second, after the first `skippedMs`. */
export function rateOf(deliveries: readonly Delivery[], skippedMs: number): number {
  const fromMs = (deliveries[0]?.[0] ?? 0) + skippedMs
  return rateBetween(deliveries, { fromMs, toMs: endOf(deliveries) })
}

/** Longest time without a delivery that began before `toMs` and ended after `fromMs`. */
export function longestGapMs(deliveries: readonly Delivery[], { fromMs, toMs }: Span): number {
  let longest = 0
  let before = deliveries[0]?.[0] ?? fromMs
  for (const [at] of deliveries) {
    if (at > fromMs && before < toMs) longest = Math.max(longest, at - before)
    before = at
  }
  return longest
}

/** Time from `fromMs` to the next delivery; infinite: there was none. */
export function nextAfterMs(deliveries: readonly Delivery[], fromMs: number): number {
  const [at] = deliveries.find(([each]) => each > fromMs) ?? [Infinity]
  return at - fromMs
}

/**
 * How long after `fromMs` the half second begins from which on every half second up to `toMs`
 * carries `megabits`; infinite: none does.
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
