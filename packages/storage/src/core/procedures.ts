/** A synchronous coroutine. It yields the condition that it waits for. */
export type Procedure<Result = void> = Generator<() => boolean, Result, undefined>

/** Runs procedures synchronously in the order in which they started, so runs are deterministic. */
export class Procedures {
  readonly #waiting = new Map<Procedure, () => boolean>()

  get count(): number {
    return this.#waiting.size
  }

  add(procedure: Procedure): void {
    this.#waiting.set(procedure, () => true)
  }

  /** Cancels a procedure and runs its `finally` blocks. */
  cancel(procedure: Procedure): void {
    this.#waiting.delete(procedure)
    procedure.return()
  }

  /**
   * Resumes each procedure whose condition holds. Nothing runs between the check and the step.
   *
   * @returns whether any procedure was resumed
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
