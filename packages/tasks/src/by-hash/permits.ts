import { addAbortListener } from 'node:events'

/** A counting semaphore that serves its callers in order. */
export class Permits {
  readonly #countMax: () => number
  readonly #waiting = new Set<() => void>()
  #count = 0

  /** @param countMax - returns the limit, which is read when a permit is taken or returned */
  constructor(countMax: () => number) {
    this.#countMax = countMax
  }

  /** Waits for a permit. Disposing of the result returns it, and must happen once. */
  async take(signal: AbortSignal): Promise<Disposable> {
    signal.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    using _ = addAbortListener(signal, () => {
      if (this.#waiting.delete(resolve)) reject(signal.reason)
    })
    this.#waiting.add(resolve)
    this.#grant()
    await promise
    return {
      [Symbol.dispose]: () => {
        this.#count--
        this.#grant()
      },
    }
  }

  #grant(): void {
    for (const resolve of this.#waiting) {
      if (this.#count >= this.#countMax()) return
      this.#waiting.delete(resolve)
      this.#count++
      resolve()
    }
  }
}
