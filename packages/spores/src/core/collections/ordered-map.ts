import { compareKeys } from './key-order.ts'

/**
 * The maximum number of keys in a chunk. More makes an insertion move more keys; fewer makes a
 * split move more chunks. Moving 512 keys takes less than a microsecond.
 */
const CHUNK_KEYS_MAX = 512
/** A smaller chunk merges with the next one, unless the result would soon be split again. */
const CHUNK_KEYS_MIN = 64

interface Chunk<Value> {
  readonly keys: string[]
  readonly values: Value[]
}

/**
 * A map that iterates in key order ({@link compareKeys}), sized for some 100,000 keys. Lookups use
 * a hash map. Only inserts and deletes search the order, which is a sorted array of sorted chunks
 * of up to {@link CHUNK_KEYS_MAX} keys. Do not change it while iterating {@link from}.
 */
export class OrderedMap<Value> {
  readonly #values = new Map<string, Value>()
  /** No chunk is empty. */
  readonly #chunks: Chunk<Value>[] = []

  get size(): number {
    return this.#values.size
  }

  get(key: string): Value | undefined {
    return this.#values.get(key)
  }

  has(key: string): boolean {
    return this.#values.has(key)
  }

  /**
   * Adds a new key.
   * @throws {RangeError} if the key exists; mutate its value in place instead
   */
  add(key: string, value: Value): void {
    if (this.#values.has(key)) throw new RangeError(`key must be new, got ${key}`)
    this.#values.set(key, value)
    if (this.#chunks.length === 0) {
      this.#chunks.push({ keys: [key], values: [value] })
      return
    }
    // A key before all others goes into the first chunk.
    const number = Math.max(0, this.#chunkOf(key))
    const chunk = this.#chunk(number)
    const at = firstNotBefore(chunk.keys, key)
    insert(chunk.keys, at, key)
    insert(chunk.values, at, value)
    if (chunk.keys.length > CHUNK_KEYS_MAX) this.#divide(number)
  }

  /** @returns whether the key existed */
  delete(key: string): boolean {
    if (!this.#values.delete(key)) return false
    const number = this.#chunkOf(key)
    const { keys, values } = this.#chunk(number)
    const at = firstNotBefore(keys, key)
    keys.splice(at, 1)
    values.splice(at, 1)
    if (keys.length < CHUNK_KEYS_MIN) this.#join(number)
    return true
  }

  /** Yields the values at or after `start`, in key order. */
  *from(start: string): Generator<Value, void, void> {
    let number = Math.max(0, this.#chunkOf(start))
    let at = firstNotBefore(this.#chunks[number]?.keys ?? [], start)
    for (; number < this.#chunks.length; number++) {
      const { values } = this.#chunk(number)
      for (; at < values.length; at++) yield values[at] as Value
      at = 0
    }
  }

  /** Yields all values in key order. */
  values(): Generator<Value, void, void> {
    return this.from('')
  }

  #chunk(number: number): Chunk<Value> {
    return this.#chunks[number] as Chunk<Value>
  }

  /** Returns the last chunk that does not start after `key`, or -1 if all do. */
  #chunkOf(key: string): number {
    let low = 0
    let high = this.#chunks.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (compareKeys(this.#chunk(middle).keys[0] as string, key) <= 0) low = middle + 1
      else high = middle
    }
    return low - 1
  }

  /**
   * Splits a chunk. The last one stays full, so that ordered inserts, as from a snapshot, pack
   * densely.
   */
  #divide(number: number): void {
    const { keys, values } = this.#chunk(number)
    const isLast = number === this.#chunks.length - 1
    const half = isLast ? CHUNK_KEYS_MAX : CHUNK_KEYS_MAX / 2
    this.#chunks.splice(number + 1, 0, { keys: keys.splice(half), values: values.splice(half) })
  }

  #join(number: number): void {
    const { keys, values } = this.#chunk(number)
    const beside = this.#chunks[number + 1]
    if (beside !== undefined && keys.length + beside.keys.length <= CHUNK_KEYS_MAX / 2) {
      keys.push(...beside.keys)
      values.push(...beside.values)
      this.#chunks.splice(number + 1, 1)
    } else if (keys.length === 0) {
      this.#chunks.splice(number, 1)
    }
  }
}

function firstNotBefore(keys: readonly string[], key: string): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (compareKeys(keys[middle] as string, key) < 0) low = middle + 1
    else high = middle
  }
  return low
}

/** Inserts into a list. Most inserts are at the end, where `push` is enough. */
function insert<T>(list: T[], at: number, value: T): void {
  if (at === list.length) list.push(value)
  else list.splice(at, 0, value)
}
