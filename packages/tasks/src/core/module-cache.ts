interface Item<T> {
  readonly value: T
  readonly bytes: number
}

export interface ModuleCacheBounds {
  /** Bytes of all binaries. */
  readonly bytesMax: number
  readonly modulesMax: number
}

/**
 * Something for each of so many modules, by their hash; what was not used for longest goes first.
 * Two shelves of the same bounds that see the same calls hold the same: that is how a dispatcher
 * knows what a worker still has.
 */
export class ModuleCache<T> {
  readonly #bounds: ModuleCacheBounds
  readonly #items: Map<string, Item<T>> = new Map()
  #bytes = 0

  constructor(bounds: ModuleCacheBounds) {
    this.#bounds = bounds
  }

  /** Bytes of the modules that are there. */
  get bytes(): number {
    return this.#bytes
  }

  has(hash: string): boolean {
    return this.#items.has(hash)
  }

  /** What is there, which now was used last. */
  use(hash: string): T | undefined {
    const item = this.#items.get(hash)
    if (item === undefined) return undefined
    this.#items.delete(hash)
    this.#items.set(hash, item)
    return item.value
  }

  /** Of more bytes than fit: nothing changes. */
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
