/**
 * When a project's ports are probed and its disks are measured. Different nodes may do the two, and
 * agree by their wall clocks, so that an idle guest wakes once for both (ADR 128).
 */
import type { UnixMs } from '@mycelium/interface'

/** Each round costs checkpoints, so the interval is as long as a verdict within a minute allows. */
export const ROUND_INTERVAL_MS = 35_000
/** Projects are spread over this many moments of the interval. */
const PHASES = 7
/** A round that begins this early counts as on time. */
const EARLY_MS = 100

/** Returns the time until a project's next round. */
export function untilNextRound(
  projectId: string,
  now: UnixMs,
  intervalMs: number = ROUND_INTERVAL_MS,
): number {
  const sum = Array.from(projectId).reduce((total, one) => total + one.charCodeAt(0), 0)
  const shiftMs = ((sum % PHASES) * intervalMs) / PHASES
  return intervalMs + EARLY_MS - ((now + shiftMs + EARLY_MS) % intervalMs)
}
