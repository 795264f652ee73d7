/**
 * When time-to-live leases end, as the leader counts it: from the moment it processed the grant or
 * the last keep-alive. Whoever becomes leader counts every lease as renewed at that moment, so that
 * none ends early, whatever clocks say.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { TTL_CLOCKS_MAX, TTL_ENDS_AT_ONCE_MAX } from '../constants.ts'
import type { LeaseId } from './model.ts'

export class TtlClocks {
  readonly #isThere: (id: LeaseId) => boolean
  /** Also of some that are gone: nobody says which lease was revoked. */
  readonly #endsAt = new Map<LeaseId, MonotonicMs>()
  /** Their end is proposed: they cannot be kept alive any more. */
  readonly #ending = new Set<LeaseId>()

  /** @param isThere - is there such a lease? */
  constructor(
    leases: Iterable<readonly [LeaseId, number]>,
    now: MonotonicMs,
    isThere: (id: LeaseId) => boolean,
  ) {
    this.#isThere = isThere
    for (const [id, ttlMs] of leases) this.#endsAt.set(id, now + ttlMs)
  }

  /** How many ends are counted. */
  get count(): number {
    return this.#endsAt.size
  }

  granted(id: LeaseId, ttlMs: number, now: MonotonicMs): void {
    this.#endsAt.set(id, now + ttlMs)
    if (this.#endsAt.size <= TTL_CLOCKS_MAX) return
    for (const one of [...this.#endsAt.keys()]) if (!this.#isThere(one)) this.ended(one)
  }

  /** @returns false: there is no such lease, or it is ending */
  keepAlive(id: LeaseId, ttlMs: number | undefined, now: MonotonicMs): boolean {
    if (ttlMs === undefined || this.#ending.has(id)) return false
    this.#endsAt.set(id, Math.max(this.#endsAt.get(id) ?? 0, now + ttlMs))
    return true
  }

  /** `undefined`: it is not counted, or ending. */
  endOf(id: LeaseId): MonotonicMs | undefined {
    return this.#ending.has(id) ? undefined : this.#endsAt.get(id)
  }

  ended(id: LeaseId): void {
    this.#endsAt.delete(id)
    this.#ending.delete(id)
  }

  /** Those whose time is over, some of them: each is to be ended. */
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

  /** Its end was not taken: it is due again. */
  retry(id: LeaseId): void {
    this.#ending.delete(id)
  }
}
