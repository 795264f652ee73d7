import { LeaseTimer, type LeaseTimerDeps } from '../lease/lease-timer.ts'

/** The most output that is held. A paused guest adds only what its sockets had buffered. */
export const HELD_OUTPUT_MAX = 256

/**
 * Returns how long before its lease expires a guest is paused. A guest that has not stopped by the
 * expiry is killed, and on a busy machine its threads may wait a second for a CPU. A longer lead
 * pauses it for shorter delays of a renewal.
 */
export function pauseLeadMsOf(ttlMs: number): number {
  return ttlMs / 3
}

/**
 * Holds back what a guest sends to the world or to its disk, for as long as the guard pauses it.
 * The guard alone is not enough, since this process may pass on older output after a stall.
 */
export class LeaseGate {
  readonly #deps: LeaseTimerDeps
  readonly #ttlMs: number
  readonly #timer: LeaseTimer
  readonly #held: (() => void)[] = []
  #overdue = new AbortController()
  #cancelOverdue = (): void => {}

  constructor(deps: LeaseTimerDeps, ttlMs: number) {
    this.#deps = deps
    this.#ttlMs = ttlMs
    const changed = (isInTime: boolean): void => this.#changed(isInTime)
    this.#timer = new LeaseTimer({ ...deps, leadMs: pauseLeadMsOf(ttlMs), changed })
    deps.signal.addEventListener('abort', () => this.#cancelOverdue())
  }

  /** Aborts when the gate has been closed for a whole TTL. A renewal replaces an aborted one. */
  get overdue(): AbortSignal {
    return this.#overdue.signal
  }

  /** Reads the clock, because a stalled process runs no timers. */
  isOpen(): boolean {
    this.#timer.check()
    return this.#timer.isInTime
  }

  /** Resolves when the gate is open, and rejects if the host ends first. */
  async untilOpen(): Promise<void> {
    const { signal } = this.#deps
    while (!signal.aborted && !this.isOpen()) await this.#timer.untilInTime()
    signal.throwIfAborted()
  }

  /** Runs `effect` now or after the next renewal, in order. The caller bounds how many wait. */
  readonly whenOpen = (effect: () => void): void => {
    this.#held.push(effect)
    this.#release()
  }

  /** Like {@link whenOpen}, for output that is dropped if too much is held. */
  offer(effect: () => void): void {
    if (this.#held.length < HELD_OUTPUT_MAX) this.whenOpen(effect)
  }

  #release(): void {
    while (this.#held.length > 0 && this.isOpen()) this.#held.shift()?.()
  }

  #changed(isInTime: boolean): void {
    const { clock, signal, changed } = this.#deps
    if (signal.aborted) return
    this.#cancelOverdue()
    if (this.#overdue.signal.aborted) this.#overdue = new AbortController()
    if (!isInTime) {
      this.#cancelOverdue = clock.schedule(clock.now() + this.#ttlMs, () => this.#overdue.abort())
    }
    changed(isInTime)
    this.#release()
  }
}
