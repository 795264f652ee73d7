import type { AbortOptions, Clock } from '@mycelium/interface'

/** Between two looks while nothing happens. */
const POLL_INTERVAL_MS = 1_000

/** One look after the other: when something has happened, and each second. */
export class PollLoop {
  readonly #clock: Clock
  readonly #signal: AbortSignal
  #woken = Promise.withResolvers<void>()
  #looked = Promise.withResolvers<void>()

  constructor(clock: Clock, signal: AbortSignal) {
    this.#clock = clock
    this.#signal = signal
    signal.addEventListener('abort', () => this.wake())
  }

  wake(): void {
    this.#woken.resolve()
  }

  /** Until the signal aborts. @param look - never rejects */
  async run(look: () => Promise<void>): Promise<void> {
    while (!this.#signal.aborted) {
      this.#woken = Promise.withResolvers()
      await look()
      this.#looked.resolve()
      this.#looked = Promise.withResolvers()
      const cancel = this.#clock.schedule(this.#clock.now() + POLL_INTERVAL_MS, () => this.wake())
      await this.#woken.promise
      cancel()
    }
    this.#looked.resolve()
  }

  /** Asks now, and after each look. Resolves to false: it has not held in time. */
  async until(
    holds: () => boolean | Promise<boolean>,
    { signal, withinMs = Infinity }: AbortOptions & { readonly withinMs?: number },
  ): Promise<boolean> {
    const end = this.#clock.now() + withinMs
    for (;;) {
      signal?.throwIfAborted()
      this.#signal.throwIfAborted()
      const looked = this.#looked.promise
      if (await holds()) return true
      if (this.#clock.now() >= end) return false
      await looked
    }
  }
}
