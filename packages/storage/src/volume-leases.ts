/** The lease of a volume holds its record; one without a record is that of no volume. */
import {
  type AbortOptions,
  CodedError,
  type FencingLease,
  type FencingLeases,
  type LeaseView,
} from '@mycelium/interface'
import { TTL_MS } from './constants.ts'
import { decodeRecord, type VolumeRecord } from './core/record.ts'
import { StorageNotFoundError } from './errors.ts'
import type { AcquireOptions } from './volume-engine.ts'

/** Each try is lost to a change by a holder that lives: a standby sees so many in years. */
const TRIES_MAX = 1_000_000

/** @throws {RangeError} */
export function leaseNameOf(id: string): string {
  if (typeof id === 'string' && /^[\w-]{1,64}$/.test(id)) return `volume/${id}`
  throw new RangeError(`id must be 1 to 64 letters, digits, _ and -, got ${JSON.stringify(id)}`)
}

export function recordIn(id: string, { record }: LeaseView): VolumeRecord {
  if (record.length === 0) throw new StorageNotFoundError(id)
  return decodeRecord(record)
}

/**
 * Acquires the lease with the record that it has at that very moment.
 *
 * @param inspect - throws if it is not wanted as it is
 */
export async function acquireUnchanged<Found>(
  leases: FencingLeases,
  id: string,
  inspect: (id: string, view: LeaseView) => Found,
  { ttlMs = TTL_MS, wait = true, signal }: AcquireOptions & Required<AbortOptions>,
): Promise<{ readonly lease: FencingLease; readonly found: Found }> {
  const name = leaseNameOf(id)
  for (let tries = 1; ; tries++) {
    const view = await leases.read(name, { signal })
    const found = inspect(id, view)
    const init = { ttlMs, wait, record: view.record, expectVersion: view.version }
    try {
      return { lease: await leases.acquire(name, init, { signal }), found }
    } catch (error) {
      const isChanged = error instanceof CodedError && error.code === 'ERR_LEASE_CHANGED'
      if (!isChanged || tries === TRIES_MAX) throw error
    }
  }
}

/** If it cannot be released, it runs out. */
export async function giveUp(lease: FencingLease): Promise<void> {
  await lease.release().catch(() => lease[Symbol.asyncDispose]())
}
