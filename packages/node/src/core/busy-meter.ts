/** Of one processor: more than a daemon takes that only keeps in touch. */
const IDLE_SHARE = 0.03
/** Beyond that share. More: work runs slowly for longer. Less: a new peer counts as work. */
const BURST_MS = 400
/** What a start may use beside that, and by when it is over. */
const START = { usedMs: 700, nowMs: 5_000 } as const

/** Both since the process began. */
interface Reading {
  readonly nowMs: number
  /** Processor time. */
  readonly usedMs: number
}

/** Tells work from idling: a leaky bucket of processor time. */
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
