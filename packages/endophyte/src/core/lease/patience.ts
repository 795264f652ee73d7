/**
 * Decides how long a host that stalls itself waits for a silent one whose kernel answers, without
 * I/O. If both machines are overloaded, a takeover helps nobody and adds load. Patience only delays
 * a request for the lease, so it does not affect safety.
 */
import type { MonotonicMs } from '@mycelium/interface'

/** A shorter stall is normal on a busy machine. */
const STALL_MS_MIN = 500
/** The longest wait after an own stall, and the time for which that stall is remembered. */
const CALM_MS_MAX = 60_000
/** The other host gets this share of an overload's length to recover from it. */
const RECOVERY_SHARE = 0.25
/** The longest wait for one silence. */
export const PATIENCE_MS_MAX = 600_000
/** How long after a takeover from a silent host the next one is probably as useless. */
const TAKEOVER_KEPT_MS = 1_800_000

export interface Silence {
  /** When the other host fell silent. */
  readonly since: MonotonicMs
  /** The time since the guest was last taken from a silent host, or infinity. */
  readonly takenOverMsAgo: number
}

export class Patience {
  readonly #silenceMs: number
  #stalledAt: MonotonicMs = -Infinity
  /** When the first stall of the latest overload ended. */
  #overloadedAt: MonotonicMs = -Infinity
  /** When the latest overload counts as over, unless another stall begins before. */
  #calmAt: MonotonicMs = -Infinity

  /** @param silenceMs - the silence that this host must see without a stall: the lease's time */
  constructor(silenceMs: number) {
    this.#silenceMs = silenceMs
  }

  /** Reports a stall of this process that ends now. */
  stalled(ms: number, now: MonotonicMs): void {
    if (ms <= STALL_MS_MIN) return
    if (now - ms > this.#calmAt) this.#overloadedAt = now
    const recoveryMs = Math.min(RECOVERY_SHARE * (now - this.#overloadedAt), CALM_MS_MAX)
    this.#stalledAt = now
    this.#calmAt = now + Math.max(recoveryMs, this.#silenceMs)
  }

  /** Returns the earliest time to ask for the lease. A later stall may postpone it. */
  askAt({ since, takenOverMsAgo }: Silence): MonotonicMs {
    // The clocks of two machines may differ in either direction.
    const isRepeat =
      Math.abs(takenOverMsAgo) < TAKEOVER_KEPT_MS && this.#stalledAt > since - CALM_MS_MAX
    const at = isRepeat ? Math.max(this.#calmAt, since + CALM_MS_MAX) : this.#calmAt
    return Math.min(at, since + PATIENCE_MS_MAX)
  }
}
