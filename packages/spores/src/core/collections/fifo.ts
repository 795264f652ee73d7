/** The minimum number of dropped slots before the array is compacted. */
const DROPPED_MIN = 1_024

/** A queue with indexed access. Push and shift take amortized constant time. */
export class Fifo<T> {
  #list: (T | undefined)[] = []
  #dropped = 0

  get length(): number {
    return this.#list.length - this.#dropped
  }

  /** Returns the element at `index`, counted from the front. */
  at(index: number): T | undefined {
    return index < 0 ? undefined : this.#list[this.#dropped + index]
  }

  push(value: T): void {
    this.#list.push(value)
  }

  /** Removes and returns the first element. */
  shift(): T | undefined {
    if (this.length === 0) return undefined
    const value = this.#list[this.#dropped]
    this.#list[this.#dropped] = undefined // lets it be collected now
    this.#dropped++
    if (this.#dropped >= DROPPED_MIN && this.#dropped * 2 >= this.#list.length) {
      this.#list = this.#list.slice(this.#dropped)
      this.#dropped = 0
    }
    return value
  }

  /** Returns a copy of the elements. */
  toArray(): T[] {
    return this.#list.slice(this.#dropped) as T[]
  }
}
