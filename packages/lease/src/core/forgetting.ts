/**
 * Names may be forgotten, but their epochs and versions must not come again. So once one may have
 * been, every new name begins above all that there ever were. That needs no entry of its own: a
 * store forgets neither its highest numbers nor down to fewer than {@link LEASE_NAMES_MAX} names,
 * and a table that is made of so many takes no new name before it has forgotten one itself. Table
 * and store need not forget the same.
 */
import type { LeaseEntry } from './lease-entry.ts'

/** Of those that are held, are watched or have a record. Others make room for new ones. */
export const LEASE_NAMES_MAX = 4096

export type LeaseNumbers = Pick<LeaseEntry, 'epoch' | 'version'>
export const NO_NUMBERS: LeaseNumbers = { epoch: 0n, version: 0n }

export const highestOf = (one: LeaseNumbers, other: LeaseNumbers): LeaseNumbers => ({
  epoch: one.epoch > other.epoch ? one.epoch : other.epoch,
  version: one.version > other.version ? one.version : other.version,
})

/** It says nothing but its numbers. */
export const isSpent = ({ holder, record }: LeaseEntry): boolean =>
  holder === undefined && record.length === 0

/**
 * What the store of a table may erase, in any order, and without telling the table.
 *
 * @param durable - one of each name, without those that are being written or erased
 */
export function forgettableNames(durable: readonly LeaseEntry[]): string[] {
  const highest = durable.reduce(highestOf, NO_NUMBERS)
  const witnesses = [
    durable.find(({ epoch }) => epoch === highest.epoch),
    durable.find(({ version }) => version === highest.version),
  ]
  return durable
    .filter((entry) => isSpent(entry) && !witnesses.includes(entry))
    .slice(0, Math.max(0, durable.length - LEASE_NAMES_MAX))
    .map(({ name }) => name)
}
