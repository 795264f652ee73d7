/** The CPU quota of a cgroup, by which a guest's vCPUs are slowed down. */

/**
 * The period of the CPU quota. The usual 100 ms would pause a guest for that long at a time, and
 * delay every `stop` that arrives during such a pause.
 */
export const QUOTA_PERIOD_US = 10_000
/** The smallest quota that the kernel accepts. */
const QUOTA_US_MIN = 1_000

/** Returns the microseconds per period for all `threads` together, or undefined for no limit. */
export function quotaUs(intensity: number, threads: number): number | undefined {
  if (intensity <= 0) return undefined
  return Math.max(QUOTA_US_MIN, Math.round((1 - intensity) * threads * QUOTA_PERIOD_US))
}
