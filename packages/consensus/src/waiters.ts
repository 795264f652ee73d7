import { addAbortListener } from 'node:events'

/** Calls that wait for a named event. An aborted call leaves nothing behind. */
export class Waiters<Value> {
  readonly #calls = new Map<string, Set<PromiseWithResolvers<Value>>>()

  async wait(name: string, signal: AbortSignal | undefined): Promise<Value> {
    signal?.throwIfAborted()
    const call = Promise.withResolvers<Value>()
    const calls = this.#calls.get(name) ?? new Set()
    this.#calls.set(name, calls.add(call))
    using _ = signal && addAbortListener(signal, () => call.reject(signal.reason))
    try {
      return await call.promise
    } finally {
      calls.delete(call)
      if (calls.size === 0) this.#calls.delete(name)
    }
  }

  /**
   * Resolves the calls that wait for `name`.
   * @param valueOf - not called if nobody waits
   */
  resolve(name: string, valueOf: () => Value): void {
    for (const call of this.#calls.get(name) ?? []) call.resolve(valueOf())
  }

  rejectAll(error: Error): void {
    for (const calls of this.#calls.values()) for (const call of calls) call.reject(error)
  }
}
