interface Item<T> {
  readonly value: T
  readonly bytes: number
}

export interface ModuleCacheBounds {
  /** The maximum total size of the cached binaries, in bytes. */
  readonly bytesMax: number
  readonly modulesMax: number
}

/**
 * An LRU cache keyed by module hash. Two caches with the same limits that see the same calls hold
 * the same entries, which is how a dispatcher knows what a worker has cached.
 */
export class ModuleCache<T> {
  readonly #bounds: ModuleCacheBounds
  readonly #items: Map<string, Item<T>> = new Map()
  #bytes = 0

  constructor(bounds: ModuleCacheBounds) {
    this.#bounds = bounds
  }

  /** The total size of the cached modules, in bytes. */
  get bytes(): number {
    return this.#bytes
  }

  has(hash: string): boolean {
    return this.#items.has(hash)
  }

  /** Returns an entry and marks it as the most recently used. */
  use(hash: string): T | undefined {
    const item = this.#items.get(hash)
    if (item === undefined) return undefined
    this.#items.delete(hash)
    this.#items.set(hash, item)
    return item.value
  }

  /** Adds an entry and evicts old ones. An entry larger than the whole cache is ignored. */
  put(hash: string, value: T, bytes: number): void {
    const { bytesMax, modulesMax } = this.#bounds
    if (bytes > bytesMax) return
    this.#delete(hash)
    this.#items.set(hash, { value, bytes })
    this.#bytes += bytes
    for (const oldest of this.#items.keys()) {
      if (this.#bytes <= bytesMax && this.#items.size <= modulesMax) return
      this.#delete(oldest)
    }
  }

  #delete(hash: string): void {
    this.#bytes -= this.#items.get(hash)?.bytes ?? 0
    this.#items.delete(hash)
  }
}
