/**
 * The first phase of a live migration, without I/O. The guest is throttled progressively until so
 * little is left to send that it can be paused for the rest.
 */
import type { MonotonicMs } from '@mycelium/interface'

/**
 * A checkpoint that fills at most this share of the buffer allows the next one to be the last.
 * Higher values let faster writers migrate. Lower values shorten the downtime.
 */
const CONVERGED_LEVEL = 0.05
const INTENSITY_MAX = 0.9
/** The share of the time limit over which throttling rises to its maximum, where it then stays. */
const RISE_PART = 0.5

export class Convergence {
  readonly endsAt: MonotonicMs
  readonly #beganAt: MonotonicMs
  #isReached = false

  /** @param limitMs - the time limit for converging */
  constructor(now: MonotonicMs, limitMs: number) {
    this.#beganAt = now
    this.endsAt = now + limitMs
  }

  /** True if the next checkpoint may be the last. */
  get isReached(): boolean {
    return this.#isReached
  }

  /**
   * Records a delivered checkpoint.
   * @param level - its size as a share of the buffer
   */
  arrived(level: number): void {
    this.#isReached = level <= CONVERGED_LEVEL
  }

  /** Returns the share of time for which the guest should be paused. */
  intensityAt(now: MonotonicMs): number {
    const riseMs = (this.endsAt - this.#beganAt) * RISE_PART
    return INTENSITY_MAX * Math.min(1, (now - this.#beganAt) / riseMs)
  }
}
