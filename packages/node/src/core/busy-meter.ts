/** The share of one CPU that counts as idle. It exceeds what a daemon needs for heartbeats. */
const IDLE_SHARE = 0.03
/**
 * The CPU time allowed above that share. With more, real work runs unoptimized for longer. With
 * less, a new peer counts as work.
 */
const BURST_MS = 400
/** The extra CPU time allowed for startup, and the time at which startup counts as finished. */
const START = { usedMs: 700, nowMs: 5_000 } as const
/** The share of one CPU above which a daemon is under load. Heartbeats stay well below it. */
const LOAD_SHARE = 0.15

/** Elapsed time and CPU time since the process started. */
export interface Reading {
  readonly nowMs: number
  /** The CPU time used. */
  readonly usedMs: number
}

/** Returns whether the process was under load between two readings. Startup is not load. */
export const isLoaded = ({ from, to }: Record<'from' | 'to', Reading>): boolean =>
  from.nowMs >= START.nowMs && to.usedMs - from.usedMs > (to.nowMs - from.nowMs) * LOAD_SHARE

/** Detects whether the process is busy, using a leaky bucket of CPU time. */
export class BusyMeter {
  #last: Reading = { nowMs: 0, usedMs: 0 }
  #levelMs = 0

  isBusy(reading: Reading): boolean {
    const leakedMs = (reading.nowMs - this.#last.nowMs) * IDLE_SHARE
    const usedMs = reading.usedMs - this.#last.usedMs
    const isStart = this.#last.nowMs < START.nowMs
    this.#last = reading
    if (isStart) return reading.usedMs > START.usedMs + BURST_MS
    this.#levelMs = Math.max(0, this.#levelMs + usedMs - leakedMs)
    return this.#levelMs > BURST_MS
  }
}
