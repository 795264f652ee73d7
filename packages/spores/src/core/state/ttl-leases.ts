/** TTL leases and the keys attached to them. `TtlClocks` decides when they expire. */
import type { NodeId } from '@mycelium/interface'
import { LEASES_MAX, NODES_PREFIX, REVISION_BYTES_MAX, SERVICES_PREFIX } from '../../constants.ts'
import { changeBytes } from './key-value-history.ts'
import type { LeaseId } from '../protocol/model.ts'

/** The prefixes of records that belong to their writer. */
const OWNED: readonly string[] = [NODES_PREFIX, SERVICES_PREFIX]

/** A point-in-time image of a lease. */
export interface TtlLeaseImage {
  readonly id: LeaseId
  /** The owning node, or undefined if the leader itself created the lease. */
  readonly node: NodeId | undefined
  readonly ttlMs: number
  /** The attached keys, in any order. */
  readonly keys: readonly string[]
}

interface TtlLease {
  readonly node: NodeId | undefined
  readonly ttlMs: number
  /** The attached keys, each with its size in UTF-8. */
  readonly keys: Map<string, number>
  /** The size of the deletions at its expiry, as `REVISION_BYTES_MAX` counts it. */
  bytes: number
}

export class TtlLeases {
  readonly #leasesMax: number
  /** The leases, ordered by id. */
  readonly #leases = new Map<LeaseId, TtlLease>()
  readonly #leaseOf = new Map<string, LeaseId>()

  constructor(leasesMax: number = LEASES_MAX) {
    this.#leasesMax = leasesMax
  }

  get size(): number {
    return this.#leases.size
  }

  get isFull(): boolean {
    return this.#leases.size >= this.#leasesMax
  }

  /** @param id - higher than all earlier ids */
  add(id: LeaseId, ttlMs: number, node: NodeId | undefined): void {
    this.#leases.set(id, { node, ttlMs, keys: new Map(), bytes: 0 })
  }

  has(id: LeaseId): boolean {
    return this.#leases.has(id)
  }

  /**
   * Returns whether a lease is reserved for another node. It is reserved once a record that only
   * its writer may delete is attached; until then anyone may use it.
   *
   * @param node - undefined for the leader itself, which may use all leases
   */
  isOfAnother(id: LeaseId, node: NodeId | undefined): boolean {
    const lease = this.#leases.get(id)
    if (lease?.node === undefined || node === undefined || lease.node === node) return false
    return [...lease.keys.keys()].some((key) => OWNED.some((prefix) => key.startsWith(prefix)))
  }

  ttlMsOf(id: LeaseId): number | undefined {
    return this.#leases.get(id)?.ttlMs
  }

  /** Yields the lease ids with their TTLs in milliseconds. */
  *ids(): Generator<readonly [LeaseId, number], void, void> {
    for (const [id, { ttlMs }] of this.#leases) yield [id, ttlMs]
  }

  /** Returns the lease that a key is attached to. */
  leaseOf(key: string): LeaseId | undefined {
    return this.#leaseOf.get(key)
  }

  /**
   * Returns whether `bytes` more of keys could still be deleted in one revision at the lease's
   * expiry.
   */
  hasRoom(id: LeaseId, bytes: number): boolean {
    return (this.#leases.get(id)?.bytes ?? 0) + bytes <= REVISION_BYTES_MAX
  }

  /**
   * Attaches a key to this lease, or to none.
   * @param keyBytes - the key's size in UTF-8
   */
  attach(key: string, keyBytes: number, id: LeaseId | undefined): void {
    const before = this.#leaseOf.get(key)
    if (before === id) return
    if (before !== undefined) this.#detach(key, before)
    const lease = id === undefined ? undefined : this.#leases.get(id)
    if (id === undefined || lease === undefined) return
    this.#leaseOf.set(key, id)
    lease.keys.set(key, keyBytes)
    lease.bytes += changeBytes(keyBytes, undefined)
  }

  #detach(key: string, id: LeaseId): void {
    this.#leaseOf.delete(key)
    const lease = this.#leases.get(id)
    const keyBytes = lease?.keys.get(key)
    if (lease === undefined || keyBytes === undefined) return
    lease.keys.delete(key)
    lease.bytes -= changeBytes(keyBytes, undefined)
  }

  /** Returns a lease's keys with their sizes in UTF-8, in any order. */
  keysOf(id: LeaseId): ReadonlyMap<string, number> {
    return this.#leases.get(id)?.keys ?? new Map()
  }

  /** Removes a lease, whose keys must have been detached. */
  delete(id: LeaseId): void {
    this.#leases.delete(id)
  }

  /** Returns images of the leases, ordered by id. */
  capture(): TtlLeaseImage[] {
    return [...this.#leases].map(([id, { keys, node, ttlMs }]) => {
      return { id, node, ttlMs, keys: [...keys.keys()] }
    })
  }
}
