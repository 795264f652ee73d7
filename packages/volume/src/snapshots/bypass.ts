/**
 * Lets the I/O of a volume without snapshots skip the locks that only snapshots need, which add
 * about a tenth to the CPU time of a 4 KiB write (`npm run bench -- volume`). It is open while no
 * locked operation is pending, so that nothing overtakes one.
 */
export class Bypass {
  #passingCount = 0
  #lockedCount = 0
  #drained: PromiseWithResolvers<void> | undefined

  get isOpen(): boolean {
    return this.#lockedCount === 0
  }

  /** Tracks an operation that has started without the locks. */
  pass(operation: Promise<void>): Promise<void> {
    this.#passingCount++
    operation.then(this.#leave, this.#leave)
    return operation
  }

  /** Keeps the bypass closed until `operation` has ended. */
  async closedDuring<Result>(operation: () => Promise<Result>): Promise<Result> {
    this.#lockedCount++
    try {
      return await operation()
    } finally {
      this.#lockedCount--
    }
  }

  /** Resolves when the operations that have passed have ended. Call it while it is closed. */
  async drained(): Promise<void> {
    if (this.#passingCount > 0) await (this.#drained ??= Promise.withResolvers()).promise
  }

  readonly #leave = (): void => {
    if (--this.#passingCount > 0) return
    this.#drained?.resolve()
    this.#drained = undefined
  }
}
