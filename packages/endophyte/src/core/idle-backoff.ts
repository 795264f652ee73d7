/**
 * Lengthens the checkpoint interval of a guest that writes little. This is safe because output
 * triggers a checkpoint at once. Each checkpoint costs a pause, and the pages that any kernel keeps
 * rewriting. ADR 38 has the measurement.
 */
import type { MonotonicMs } from '@mycelium/interface'

/** The longest interval. Longer saves traffic. Shorter loses less and notices a burst sooner. */
export const QUIET_MS_MAX = 4_000
/** The target size of a checkpoint, 16 MiB. The next output has to wait until that much is sent. */
export const QUIET_PAGES_MAX = 4_096
/** Checkpoints at least this far apart are worth the milliseconds that compression takes. */
const SELDOM_MS = 200

export class IdleBackoff {
  #startedAt: MonotonicMs | undefined
  #until: MonotonicMs = -Infinity
  #isWorthCompressing = false

  /** The time before which no checkpoint is needed, unless something waits for one. */
  get until(): MonotonicMs {
    return this.#until
  }

  /** True if the last checkpoint is worth compressing. */
  get isWorthCompressing(): boolean {
    return this.#isWorthCompressing
  }

  /** Records a checkpoint. The interval at most doubles, so it stays short after much output. */
  taken(startedAt: MonotonicMs, pages: number): void {
    const gapMs = startedAt - (this.#startedAt ?? startedAt)
    this.#startedAt = startedAt
    this.#until = startedAt + Math.min(QUIET_MS_MAX, gapMs * Math.min(2, QUIET_PAGES_MAX / pages))
    this.#isWorthCompressing = gapMs >= SELDOM_MS && pages <= QUIET_PAGES_MAX
  }
}
