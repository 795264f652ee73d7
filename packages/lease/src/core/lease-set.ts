import type { FencingEpoch, MonotonicMs } from '@mycelium/interface'
import { highestOf, isUnused, LEASE_NAMES_MAX, type LeaseNumbers, NO_NUMBERS } from './eviction.ts'
import { type LeaseEntry, unknownEntry } from './lease-entry.ts'
import { isAbandoned, isInUse, type Lease } from './table-lease.ts'

/**
 * The leases of a table, by name. It evicts unused names, and hands out epochs and versions that
 * never repeat, neither after an eviction (see `eviction.ts`) nor after a restore.
 */
export class LeaseSet {
  readonly #leases = new Map<string, Lease>()
  readonly #epochFloor: FencingEpoch
  #highest = NO_NUMBERS
  #hasForgotten: boolean

  constructor(entries: Iterable<LeaseEntry>, now: MonotonicMs, epochFloor: FencingEpoch) {
    this.#epochFloor = epochFloor
    for (const entry of entries) this.restore(entry, now)
    this.#hasForgotten = this.#leases.size > LEASE_NAMES_MAX // its store may evict at any time
  }

  get(name: string): Lease | undefined {
    return this.#leases.get(name)
  }

  values(): Iterable<Lease> {
    return this.#leases.values()
  }

  /** Sets a lease to its durable entry, and counts it as renewed now. */
  restore(entry: LeaseEntry, now: MonotonicMs): Lease {
    const lease = this.#leases.get(entry.name) ?? this.#add(entry)
    lease.entry = entry
    lease.expiresAt = now + entry.ttlMs
    this.countNumbers(entry)
    return lease
  }

  /**
   * Returns `undefined` if the name is new and the table is full.
   *
   * @param free - releases an abandoned lease. Nobody may ever ask for it again, so it is freed
   *   here and then evicted
   */
  findOrAdd(name: string, now: MonotonicMs, free: (lease: Lease) => void): Lease | undefined {
    const known = this.#leases.get(name)
    if (known !== undefined) return known
    for (const [other, lease] of this.#leases) {
      if (this.#leases.size < LEASE_NAMES_MAX) break
      if (isInUse(lease)) continue
      if (isAbandoned(lease, now)) free(lease)
      if (!isUnused(lease.entry)) continue
      this.#leases.delete(other)
      this.#hasForgotten = true
    }
    return this.#leases.size < LEASE_NAMES_MAX ? this.#add(this.unknown(name)) : undefined
  }

  #add(entry: LeaseEntry): Lease {
    const lease: Lease = { entry, expiresAt: 0, waiters: [], watchers: new Set(), doubt: false }
    this.#leases.set(entry.name, lease)
    return lease
  }

  /** Drops a name that was requested but never granted, so that it takes no slot. */
  forgetIfUnused(lease: Lease): void {
    if (lease.entry.epoch === 0n && !isInUse(lease)) this.#leases.delete(lease.entry.name)
  }

  /** A restored backup may lack this name, so its versions start at the epoch floor too. */
  unknown(name: string): LeaseEntry {
    return unknownEntry(name, this.#epochFloor)
  }

  /** Records that an entry's epoch and version have been used. */
  countNumbers(entry: LeaseEntry): void {
    this.#highest = highestOf(this.#highest, entry)
  }

  nextEpoch(entry: LeaseEntry): FencingEpoch {
    const { epoch } = this.#lastNumbers(entry)
    return (epoch > this.#epochFloor ? epoch : this.#epochFloor) + 1n
  }

  nextVersion(entry: LeaseEntry): bigint {
    return this.#lastNumbers(entry).version + 1n
  }

  /** Returns the numbers to continue from. An unknown name may be one that was evicted. */
  #lastNumbers(entry: LeaseEntry): LeaseNumbers {
    return entry.epoch === 0n && this.#hasForgotten ? highestOf(this.#highest, entry) : entry
  }
}
