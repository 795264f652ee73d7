/** Helpers for a volume's lease, which holds its record. Without a record, there is no volume. */
import {
  type AbortOptions,
  CodedError,
  type FencingLease,
  type FencingLeases,
  type KeyValueState,
  type LeaseView,
  type NodeId,
  VolumeFencedError,
} from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { readPrefix } from '@mycelium/interface/mirror'
import { retry } from '@mycelium/interface/system'
import { TTL_MS } from '../constants.ts'
import { decodeRecord, type VolumeRecord } from '../core/record.ts'
import { StorageFormatError, StorageNotFoundError } from '../errors.ts'
import type { AcquireOptions } from '../volume-engine.ts'

/** The name of a volume's lease is this prefix and the volume's id. */
export const LEASE_NAME_PREFIX = 'volume/'

/** The prefix of the keys in which a store of `@mycelium/spores` keeps those leases. */
const LEASE_KEY_PREFIX = `leases/${LEASE_NAME_PREFIX}`
const ID = /^[\w-]{1,64}$/

/**
 * The limit on attempts to acquire a lease. Each failed attempt is a record update by a live
 * holder, and a standby takes years to see this many.
 */
const TRIES_MAX = 1_000_000

/**
 * Returns the name of a volume's lease.
 * @throws {RangeError}
 */
export function leaseNameOf(id: string): string {
  checkType('id', id, 'string')
  if (ID.test(id)) return LEASE_NAME_PREFIX + id
  throw new RangeError(`id must be 1 to 64 letters, digits, _ and -, got ${JSON.stringify(id)}`)
}

/**
 * Returns the ids of the volumes that have a lease, sorted. Removed ones may be among them.
 * @throws {TypeError} if the cluster has no `state`
 */
export async function leaseIdsOf(
  { state }: { readonly state?: Pick<KeyValueState, 'range'> },
  signal: AbortSignal,
): Promise<string[]> {
  if (state === undefined) throw new TypeError('cluster.state must be given to find the volumes')
  const items = await readPrefix(state, LEASE_KEY_PREFIX, { signal })
  return items.map(({ key }) => key.slice(LEASE_KEY_PREFIX.length)).filter((id) => ID.test(id))
}

export function recordIn(id: string, { record }: LeaseView): VolumeRecord {
  if (record.length === 0) throw new StorageNotFoundError(id)
  return decodeRecord(record)
}

/** Works like {@link recordIn}, but throws for a volume of another engine. */
export function embeddedRecordIn(id: string, view: LeaseView): VolumeRecord {
  const record = recordIn(id, view)
  if (record.clients) throw new StorageFormatError(`volume ${id} belongs to another engine`)
  return record
}

/** @throws {RangeError} the lease is not that of this volume */
export function checkLeaseName(id: string, lease: FencingLease): void {
  const name = leaseNameOf(id)
  if (lease.name !== name)
    throw new RangeError(`writer must be the lease ${name}, got ${String(lease.name)}`)
}

/** Reads a volume's lease. Rejects with `ERR_VOLUME_FENCED` unless `lease` is the current one. */
export async function readAsHolder(
  leases: FencingLeases,
  { id, lease, self }: { readonly id: string; readonly lease: FencingLease; readonly self: NodeId },
  signal: AbortSignal,
): Promise<LeaseView> {
  const view = await leases.read(lease.name, { signal })
  if (view.epoch !== lease.epoch || lease.lost.aborted) throw new VolumeFencedError(id)
  if (view.holder !== self) {
    throw new RangeError(`writer must be held by ${self}, got one of ${view.holder}`)
  }
  return view
}

/**
 * Acquires the lease atomically with the record that it currently has.
 *
 * @param inspect - throws to refuse the lease in its current state
 */
export async function acquireUnchanged<Found>(
  leases: FencingLeases,
  id: string,
  inspect: (id: string, view: LeaseView) => Found,
  { ttlMs = TTL_MS, wait = true, signal }: AcquireOptions & Required<AbortOptions>,
): Promise<{ readonly lease: FencingLease; readonly found: Found }> {
  const name = leaseNameOf(id)
  const isTransient = (error: unknown): boolean =>
    error instanceof CodedError && error.code === 'ERR_LEASE_CHANGED'
  return await retry({ isTransient, triesMax: TRIES_MAX }, async () => {
    const view = await leases.read(name, { signal })
    const found = inspect(id, view)
    const init = {
      ttlMs: Number(ttlMs),
      wait: Boolean(wait),
      record: view.record,
      expectVersion: view.version,
    }
    return { lease: await leases.acquire(name, init, { signal }), found }
  })
}

/** Releases a lease, or lets it expire if that fails. */
export async function giveUp(lease: FencingLease): Promise<void> {
  await lease.release().catch(() => lease[Symbol.asyncDispose]())
}
