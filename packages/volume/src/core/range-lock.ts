/** The range of blocks that an operation uses, from `start` up to but excluding `end`. */
export interface RangeUse {
  readonly start: number
  readonly end: number
  /** True for an exclusive lock, false for a shared one. */
  readonly isExclusive: boolean
}

const excludes = (one: RangeUse, other: RangeUse): boolean =>
  one.start < other.end && other.start < one.end && (one.isExclusive || other.isExclusive)

const NONE: readonly never[] = []

/**
 * A readers-writer lock on block ranges. A waiter blocks later conflicting requests, so nobody
 * starves. Each call scans all users, so it suits hundreds of them, not more.
 */
export class RangeLock<Use extends RangeUse> {
  readonly #active: Use[] = []
  #waiting: Use[] = []

  /** Returns true if the lock is granted at once. Otherwise a later {@link leave} returns `use`. */
  enter(use: Use): boolean {
    for (const other of this.#active) if (excludes(use, other)) return this.#wait(use)
    for (const other of this.#waiting) if (excludes(use, other)) return this.#wait(use)
    this.#active.push(use)
    return true
  }

  #wait(use: Use): false {
    this.#waiting.push(use)
    return false
  }

  /** Releases a lock, and returns the waiters that may now begin, in arrival order. */
  leave(use: Use): readonly Use[] {
    const last = this.#active.pop()
    if (last !== undefined && last !== use) this.#active[this.#active.indexOf(use)] = last
    if (this.#waiting.length === 0) return NONE
    const waiting = this.#waiting
    this.#waiting = []
    return waiting.filter((next) => this.enter(next))
  }
}
