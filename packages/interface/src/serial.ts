/** Runs asynchronous tasks one at a time, in call order. */
export class Serial {
  #last: Promise<unknown> = Promise.resolve()

  /** Resolves when the tasks that were given so far have ended. It never rejects. */
  get idle(): Promise<unknown> {
    return this.#last
  }

  run<T>(work: () => Promise<T> | T): Promise<T> {
    const result = this.#last.then(work)
    // Only the caller sees a failure. Later tasks still run.
    this.#last = result.catch(() => {})
    return result
  }
}
