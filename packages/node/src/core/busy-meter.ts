/** Of one processor: more than a daemon takes that only keeps in touch. */
const IDLE_SHARE = 0.05
/** More than a start takes. More: work runs slowly for longer. Less: a start counts as work. */
const BURST_MS = 1_000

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
    this.#levelMs = Math.max(0, this.#levelMs + reading.usedMs - this.#last.usedMs - leakedMs)
    this.#last = reading
    return this.#levelMs > BURST_MS
  }
}
