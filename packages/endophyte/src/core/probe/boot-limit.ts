/** How long the guest of the KVM probe may take to boot. */

/** A guest with KVM is ready after 1 s, and with nested KVM after a few. */
const RUNNING_MS_MAX = 8_000
/** Bounds the probe on an overloaded machine, and when QEMU hangs before the guest runs. */
const ELAPSED_MS_MAX = 60_000

export interface BootTimes {
  /** The time since QEMU was started. */
  readonly elapsedMs: number
  /** The time since the guest was allowed to run. */
  readonly runningMs: number
  /** How long its vCPU has waited for a CPU of the host. */
  readonly runQueueMs: number
}

/**
 * Whether to give up on a guest. Waiting for a CPU does not count, because a daemon probes while
 * its machine boots, when everything else starts too.
 */
export function isBootOverdue({ elapsedMs, runningMs, runQueueMs }: BootTimes): boolean {
  return runningMs - runQueueMs >= RUNNING_MS_MAX || elapsedMs >= ELAPSED_MS_MAX
}
