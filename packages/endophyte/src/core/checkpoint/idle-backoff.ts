/**
 * Lengthens the checkpoint interval of a guest that writes little. This is safe because output
 * triggers a checkpoint at once. Each checkpoint costs a pause, and the pages that any kernel keeps
 * rewriting. ADRs 38 and 135 have the reasons.
 */
import type { MonotonicMs } from '@mycelium/interface'

/** The longest interval. Longer saves traffic. Shorter loses less and notices a burst sooner. */
export const QUIET_MS_MAX = 4_000
/**
 * The same after a small checkpoint, which has little but the pages that any kernel rewrites. A
 * project's probes cause a checkpoint every 35 s, so it needs no others.
 */
export const IDLE_MS_MAX = 40_000
/** The target size of a checkpoint, 16 MiB. The next output has to wait until that much is sent. */
export const QUIET_PAGES_MAX = 4_096
/** Checkpoints at least this far apart are worth the milliseconds that compression takes. */
const SELDOM_MS = 200
/** So many small checkpoints after a pause are a probe, which leaves a quiet guest quiet. */
const PROBE = { countMax: 8, pauseMs: 1_000 } as const
/** The share of the interval that is left after each further one that output brings forward. */
const KEPT_SHARE = 0.9
/** The size up to which a checkpoint is small, 12 MiB. An idle project writes up to 8. */
const SMALL_PAGES_MAX = 3_072

export class IdleBackoff {
  #startedAt: MonotonicMs | undefined
  #intervalMs = 0
  #countSincePause = 0
  #isWorthCompressing = false

  /** The time before which no checkpoint is needed, unless something waits for one. */
  get until(): MonotonicMs {
    return (this.#startedAt ?? -Infinity) + this.#intervalMs
  }

  /** True if the last checkpoint is worth compressing. */
  get isWorthCompressing(): boolean {
    return this.#isWorthCompressing
  }

  /** Records a checkpoint. The interval at most doubles, so it stays short after much output. */
  taken(startedAt: MonotonicMs, pages: number): void {
    const gapMs = startedAt - (this.#startedAt ?? startedAt)
    this.#startedAt = startedAt
    const isSmall = pages <= SMALL_PAGES_MAX
    this.#countSincePause = gapMs >= PROBE.pauseMs ? 1 : this.#countSincePause + 1
    const share = this.#countSincePause <= PROBE.countMax ? 1 : KEPT_SHARE
    const keptMs = isSmall ? share * this.#intervalMs : 0
    const grownMs = gapMs * Math.min(2, QUIET_PAGES_MAX / pages)
    this.#intervalMs = Math.min(isSmall ? IDLE_MS_MAX : QUIET_MS_MAX, Math.max(keptMs, grownMs))
    this.#isWorthCompressing = Math.max(gapMs, keptMs / 2) >= SELDOM_MS && pages <= QUIET_PAGES_MAX
  }
}
