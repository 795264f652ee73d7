/** A map that keeps at least the `count` keys that were set last, and at most twice as many. */
export class Recent<Key, Value> {
  readonly #count: number
  #young = new Map<Key, Value>()
  #old = new Map<Key, Value>()

  constructor(count: number) {
    this.#count = count
  }

  get(key: Key): Value | undefined {
    return this.#young.get(key) ?? this.#old.get(key)
  }

  /** Returns the values in no particular order. */
  values(): Value[] {
    return [...new Map([...this.#old, ...this.#young]).values()]
  }

  delete(key: Key): void {
    this.#young.delete(key)
    this.#old.delete(key)
  }

  set(key: Key, value: Value): void {
    if (this.#young.set(key, value).size < this.#count) return
    this.#old = this.#young
    this.#young = new Map()
  }
}
