import type { MonotonicMs } from '@mycelium/interface'

const LOSSES_MAX = 4
const KEPT_MS = 300_000
/** No machine restarts in this time, so one that is back sooner had only lost its link. */
const BRIEF_MS = 2_000

/** Remembers how many probes in a row the path to a live machine has recently lost. */
export class ProbeLosses {
  /** Entry `n` is the time until which a loss of more than `n` probes is remembered. */
  readonly #untils = Array<MonotonicMs>(LOSSES_MAX).fill(-Infinity)
  #downAt: MonotonicMs = Infinity

  countAt(now: MonotonicMs): number {
    return this.#untils.findLastIndex((until) => now < until) + 1
  }

  /** Reports that so many probes were lost before one was answered. */
  lost(probes: number, now: MonotonicMs): void {
    if (probes > 0) this.#untils.fill(now + KEPT_MS, 0, probes)
  }

  foundDown(now: MonotonicMs): void {
    this.#downAt = now
  }

  /** Reports a sign of life. Soon after a verdict, it shows that the verdict was false. */
  heard(at: MonotonicMs): void {
    if (at < this.#downAt) return
    if (at < this.#downAt + BRIEF_MS) this.lost(LOSSES_MAX, at)
    this.#downAt = Infinity
  }
}
