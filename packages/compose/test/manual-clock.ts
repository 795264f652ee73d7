import type { Clock } from '@mycelium/interface'

/** A clock that stands still until a test moves it, for code that also does real I/O. */
export class ManualClock implements Clock {
  readonly #timers = new Set<{ readonly at: number; readonly callback: () => void }>()
  #now = 0

  now(): number {
    return this.#now
  }

  unixMs(): number {
    return Date.now()
  }

  schedule(at: number, callback: () => void): () => void {
    const timer = { at, callback }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  advance(ms: number): void {
    this.#now += ms
    for (const timer of [...this.#timers])
      if (timer.at <= this.#now && this.#timers.delete(timer)) timer.callback()
  }

  skipToNextTimer(): void {
    const waits = [...this.#timers].map(({ at }) => Math.max(0, at - this.#now))
    if (waits.length > 0) this.advance(Math.min(...waits))
  }
}
