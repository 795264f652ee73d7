/** Steps that are read from top to bottom. It yields the condition for which it waits. */
export type Procedure<Result = void> = Generator<() => boolean, Result, undefined>

/** Runs procedures synchronously, in the order in which they began, so that runs repeat. */
export class Procedures {
  readonly #waiting = new Map<Procedure, () => boolean>()

  get count(): number {
    return this.#waiting.size
  }

  add(procedure: Procedure): void {
    this.#waiting.set(procedure, () => true)
  }

  /** Its `finally` blocks run. */
  cancel(procedure: Procedure): void {
    this.#waiting.delete(procedure)
    procedure.return()
  }

  /**
   * Lets each go on whose condition holds; nothing happens between the check and the step.
   *
   * @returns whether any did
   */
  turn(): boolean {
    let hasMoved = false
    for (const [procedure, isDue] of this.#waiting) {
      if (!isDue()) continue
      hasMoved = true
      const next = procedure.next()
      if (next.done === true) this.#waiting.delete(procedure)
      else this.#waiting.set(procedure, next.value)
    }
    return hasMoved
  }
}
