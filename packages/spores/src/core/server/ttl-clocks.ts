/**
 * The leader's timers for TTL leases. A TTL runs from when the leader processed the grant or the
 * last keep-alive. A new leader treats every lease as just renewed, so that none expires early,
 * whatever the clocks say.
 */
import type { MonotonicMs } from '@mycelium/interface'
import type { LeaseId } from '../protocol/model.ts'
import { LEASES_MAX } from '../../constants.ts'

/** The maximum number of TTL lease expiries proposed in one turn. The rest follow in the next. */
export const TTL_ENDS_AT_ONCE_MAX = 256
/**
 * The maximum number of lease deadlines that the leader tracks before it purges those of revoked
 * leases. It is twice the lease limit, so a purge happens once in that many grants.
 */
export const TTL_CLOCKS_MAX: number = 2 * LEASES_MAX

export class TtlClocks {
  readonly #isThere: (id: LeaseId) => boolean
  /** The deadlines. They may include revoked leases, because revocations are not reported here. */
  readonly #endsAt = new Map<LeaseId, MonotonicMs>()
  /** The leases whose expiry has been proposed. They can no longer be renewed. */
  readonly #ending = new Set<LeaseId>()

  /** @param isThere - returns whether a lease exists */
  constructor(
    leases: Iterable<readonly [LeaseId, number]>,
    now: MonotonicMs,
    isThere: (id: LeaseId) => boolean,
  ) {
    this.#isThere = isThere
    for (const [id, ttlMs] of leases) this.#endsAt.set(id, now + ttlMs)
  }

  /** The number of tracked deadlines. */
  get count(): number {
    return this.#endsAt.size
  }

  granted(id: LeaseId, ttlMs: number, now: MonotonicMs): void {
    this.#endsAt.set(id, now + ttlMs)
    if (this.#endsAt.size <= TTL_CLOCKS_MAX) return
    for (const one of [...this.#endsAt.keys()]) if (!this.#isThere(one)) this.ended(one)
  }

  /**
   * Renews a lease.
   * @returns false if it does not exist or is expiring
   */
  keepAlive(id: LeaseId, ttlMs: number | undefined, now: MonotonicMs): boolean {
    if (ttlMs === undefined || this.#ending.has(id)) return false
    this.#endsAt.set(id, Math.max(this.#endsAt.get(id) ?? 0, now + ttlMs))
    return true
  }

  /** Returns a lease's deadline, or `undefined` if it is not tracked or is expiring. */
  endOf(id: LeaseId): MonotonicMs | undefined {
    return this.#ending.has(id) ? undefined : this.#endsAt.get(id)
  }

  ended(id: LeaseId): void {
    this.#endsAt.delete(id)
    this.#ending.delete(id)
  }

  /** Returns a limited number of expired leases, which the caller has to revoke. */
  due(now: MonotonicMs): LeaseId[] {
    const due: LeaseId[] = []
    for (const [id, endsAt] of this.#endsAt) {
      if (now < endsAt || this.#ending.has(id)) continue
      if (!this.#isThere(id)) {
        this.ended(id)
        continue
      }
      this.#ending.add(id)
      due.push(id)
      if (due.length >= TTL_ENDS_AT_ONCE_MAX) break
    }
    return due
  }

  /** Makes a lease due again, because the proposal of its expiry was dropped. */
  retry(id: LeaseId): void {
    this.#ending.delete(id)
  }
}
