/** A key that may have a TTL. Only the heap changes the two numbers. */
export interface Expiring {
  readonly key: string
  /** The store's time at which the key expires, or 0 if it has no TTL. */
  expiresAt: number
  /** The position in the heap, while the key has a TTL. */
  heapIndex: number
}

/**
 * The keys with a TTL, as a binary heap. Ties are broken by key, so replicas remove keys in the
 * same order, whatever the order in which they were added.
 */
export class ExpiryHeap<Entry extends Expiring> {
  readonly #entries: Entry[] = []

  /** The entry that expires first. */
  get first(): Entry | undefined {
    return this.#entries[0]
  }

  /** Sets an entry's expiry time, or removes its TTL with 0. */
  set(entry: Entry, expiresAt: number): void {
    if (entry.expiresAt === expiresAt) return
    if (entry.expiresAt === 0) entry.heapIndex = this.#entries.push(entry) - 1
    entry.expiresAt = expiresAt
    const moved = expiresAt === 0 ? (this.#entries.pop() as Entry) : entry
    if (entry.heapIndex < this.#entries.length) this.#settle(moved, entry.heapIndex)
  }

  /** Puts an entry at `index`, or as far above or below it as the order requires. */
  #settle(entry: Entry, index: number): void {
    const entries = this.#entries
    let at = index
    while (at > 0 && isBefore(entry, entries[(at - 1) >>> 1] as Entry)) {
      at = this.#move((at - 1) >>> 1, at)
    }
    for (let left = 2 * at + 1; left < entries.length; left = 2 * at + 1) {
      const right = entries[left + 1]
      const child = right && isBefore(right, entries[left] as Entry) ? left + 1 : left
      if (!isBefore(entries[child] as Entry, entry)) break
      at = this.#move(child, at)
    }
    entries[at] = entry
    entry.heapIndex = at
  }

  /** @returns the position that has become free */
  #move(from: number, to: number): number {
    const entry = this.#entries[from] as Entry
    this.#entries[to] = entry
    entry.heapIndex = to
    return from
  }
}

function isBefore(a: Expiring, b: Expiring): boolean {
  return a.expiresAt < b.expiresAt || (a.expiresAt === b.expiresAt && a.key < b.key)
}
