/** Runs a task on request, never twice at once. Requests that arrive during a run share the next. */
export class SerialTask {
  readonly #task: () => Promise<void>
  #last: Promise<void> = Promise.resolve()
  #isRequested = false

  /** @param task - must not reject */
  constructor(task: () => Promise<void>) {
    this.#task = task
  }

  /** Resolves when all runs that were requested so far have ended. */
  get idle(): Promise<void> {
    return this.#last
  }

  /** Resolves when a run that starts after this call has ended. */
  run(): Promise<void> {
    if (this.#isRequested) return this.#last
    this.#isRequested = true
    this.#last = this.#last.then(() => {
      this.#isRequested = false
      return this.#task()
    })
    return this.#last
  }
}
