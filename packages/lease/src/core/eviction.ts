/**
 * Eviction of unused lease names. A name may be forgotten, but its epochs and versions must never
 * repeat. So once any name may have been evicted, new names start above the highest numbers ever
 * used. This needs no extra entry: a store never evicts its highest numbers or shrinks below
 * {@link LEASE_NAMES_MAX} names, and a table built from that many accepts no new name until it has
 * evicted one itself. The table and the store need not evict the same names.
 */
import type { LeaseEntry } from './lease-entry.ts'

/** The most names that are held, watched or have a record. Other names are evicted for new ones. */
export const LEASE_NAMES_MAX = 4096

export type LeaseNumbers = Pick<LeaseEntry, 'epoch' | 'version'>
export const NO_NUMBERS: LeaseNumbers = { epoch: 0n, version: 0n }

export const highestOf = (one: LeaseNumbers, other: LeaseNumbers): LeaseNumbers => ({
  epoch: one.epoch > other.epoch ? one.epoch : other.epoch,
  version: one.version > other.version ? one.version : other.version,
})

/** Returns true if an entry has no holder and no record, only its numbers. */
export const isUnused = ({ holder, record }: LeaseEntry): boolean =>
  holder === undefined && record.length === 0

/**
 * Returns the names that a table's store may erase, in any order and without telling the table.
 *
 * @param durable - one entry per name, except names that are being written or erased
 */
export function forgettableNames(durable: readonly LeaseEntry[]): string[] {
  const highest = durable.reduce(highestOf, NO_NUMBERS)
  const highestEntries = [
    durable.find(({ epoch }) => epoch === highest.epoch),
    durable.find(({ version }) => version === highest.version),
  ]
  return durable
    .filter((entry) => isUnused(entry) && !highestEntries.includes(entry))
    .slice(0, Math.max(0, durable.length - LEASE_NAMES_MAX))
    .map(({ name }) => name)
}
