/**
 * The grantor's state machine for fencing leases, without I/O. It runs in one process with a disk,
 * or on the leader of a replicated group.
 *
 * The TTL counts from when a renewal is processed here. Renewals are not persisted; instead every
 * lease counts as renewed when the table is built (start, restart, restore). Grants, records,
 * transfers and releases are durable before anyone hears of them, so an epoch never repeats. An
 * expired lease keeps its holder until someone else acquires it. Expiry is thus not a change, and a
 * conditional acquire that waits for it stays valid. The holder of a lease that lasts may still use
 * it after its expiry, and a conditional acquire may seize it before. A lease that renews late has
 * only the first of these properties.
 *
 * A leader builds its table once it has applied an entry of its own term, from everything applied
 * so far. For it, durable means applied, and `persist` becomes a proposal. A reply is sent once all
 * earlier proposals for its name are applied and, if it must be confirmed, a quorum has answered a
 * heartbeat round that began after the step. (An older proposal being applied proves nothing,
 * because followers may have acknowledged it before they switched leaders.) A deposed leader
 * discards its table and stops replying. Clients then retry with the next leader, which recognises
 * existing grants. It could report `not-durable` with `doubt` instead, but clients would then be
 * refused and learn less than from the next leader.
 */
import type { FencingEpoch, MonotonicMs, NodeId } from '@mycelium/interface'
import { isSameToken, type LeaseEntry, NO_BYTES, viewOf } from './lease-entry.ts'
import type {
  AcquireRequest,
  LeaseClaim,
  LeaseRefusal,
  LeaseRequest,
  TransferRequest,
  UpdateRequest,
} from './lease-messages.ts'
import { LeaseSet } from './lease-set.ts'
import { termsOf } from './lease-terms.ts'
import { type LeaseTableEffect, StepEffects } from './table-effects.ts'
import {
  isExpected,
  isHeld,
  isSeized,
  type Lease,
  readOf,
  type RequestKey,
  type Waiter,
} from './table-lease.ts'

/** The maximum number of waiters per lease. Typically only a few standbys wait. */
export const LEASE_WAITERS_MAX = 64
/** The maximum number of watches per lease. */
export const LEASE_WATCHERS_MAX = 64

export type LeaseTableInput =
  | { readonly type: 'request'; readonly key: RequestKey; readonly request: LeaseRequest }
  /** Cancels a watch (final reply `lost`) or a waiting acquire (`held`). It undoes nothing. */
  | { readonly type: 'cancel'; readonly key: RequestKey }
  | { readonly type: 'tick' }
  /**
   * The grantor has read no requests for this long. That time does not count against leases that
   * renew late, since their renewals may be waiting to be read.
   */
  | { readonly type: 'stalled'; readonly ms: number }
  /**
   * The entries of these names could not be persisted. `durable` holds their last durable entries,
   * where there are any. With `doubt` the new ones may still appear after a restart, so all further
   * requests for these names are refused.
   */
  | {
      readonly type: 'not-durable'
      readonly names: readonly string[]
      readonly durable: readonly LeaseEntry[]
      readonly doubt: boolean
    }

export interface LeaseTableOptions {
  /**
   * Every new grant gets a higher epoch than this. After a restore from a backup, set it to at
   * least the highest epoch ever granted, for this and every later table. Someone may still act on
   * a grant that the backup lacks, so wait `LEASE_TTL_MS_MAX` before building the first table.
   *
   * @default 0n
   */
  readonly epochFloor?: FencingEpoch
  /**
   * The maximum number of waiters per lease.
   * @default {@link LEASE_WAITERS_MAX}
   */
  readonly waitersMax?: number
}

/** The holders and waiters of all leases. Each grantor has one table. */
export class LeaseTable {
  readonly #leases: LeaseSet
  /** The lease name of each waiter and watcher, by key. */
  readonly #names = new Map<RequestKey, string>()
  readonly #epochFloor: FencingEpoch
  readonly #waitersMax: number
  #effects = new StepEffects()

  /**
   * @param entries - the durable entries, one per name. Each counts as renewed now
   * @param now - CLOCK_BOOTTIME
   * @throws {RangeError} `epochFloor` is negative
   */
  constructor(entries: Iterable<LeaseEntry>, now: MonotonicMs, options: LeaseTableOptions = {}) {
    const { epochFloor = 0n, waitersMax = LEASE_WAITERS_MAX } = options
    if (epochFloor < 0n) throw new RangeError(`epochFloor must be at least 0, got ${epochFloor}`)
    this.#epochFloor = epochFloor
    this.#waitersMax = waitersMax
    this.#leases = new LeaseSet(entries, now, epochFloor)
  }

  /**
   * @param now - the time of processing, not of arrival. It must never decrease
   * @returns the effects, in the order in which they must be executed
   */
  step(input: LeaseTableInput, now: MonotonicMs): LeaseTableEffect[] {
    this.#effects = new StepEffects()
    switch (input.type) {
      case 'request':
        this.#request(input.key, input.request, now)
        break
      case 'cancel':
        this.#cancel(input.key)
        break
      case 'tick':
        for (const lease of this.#leases.values()) this.#settle(lease, now)
        break
      case 'stalled':
        for (const lease of this.#leases.values()) {
          if (termsOf(lease.entry.token).renewsLate) lease.expiresAt += input.ms
        }
        break
      case 'not-durable':
        this.#notDurable(input.names, input.durable, input.doubt, now)
        break
    }
    return this.#effects.list
  }

  /** Returns when a `tick` can next grant a lease, or `undefined` if nobody waits. */
  nextDeadline(): MonotonicMs | undefined {
    let deadline: MonotonicMs | undefined
    for (const lease of this.#leases.values()) {
      if (lease.waiters.length === 0 || lease.doubt) continue
      const at = lease.entry.holder === undefined ? -Infinity : lease.expiresAt
      if (deadline === undefined || at < deadline) deadline = at
    }
    return deadline
  }

  /** Counts a holder's leases that have not expired, apart from one. It visits every lease. */
  countHeld(holder: NodeId, now: MonotonicMs, except: string): number {
    let count = 0
    for (const { entry, expiresAt } of this.#leases.values()) {
      if (now < expiresAt && entry.holder === holder && entry.name !== except) count++
    }
    return count
  }

  #request(key: RequestKey, request: LeaseRequest, now: MonotonicMs): void {
    const lease = this.#leases.findOrAdd(request.name, now, (one) => this.#free(one))
    if (lease === undefined) return this.#effects.refuse(key, request.name, 'full')
    if (lease.doubt) return this.#effects.refuse(key, request.name, 'unavailable')
    this.#settle(lease, now)
    switch (request.op) {
      case 'acquire':
        this.#acquire(lease, key, request, now)
        break
      case 'renew':
        if (!isHeld(lease, request, now, this.#epochFloor))
          this.#effects.refuse(key, request.name, 'lost')
        else {
          lease.expiresAt = now + lease.entry.ttlMs
          this.#effects.reply(key, request.name, { kind: 'renewed' })
        }
        break
      case 'update':
        this.#update(lease, key, request, now)
        break
      case 'transfer':
        this.#transfer(lease, key, request, now)
        break
      case 'release':
        this.#release(lease, key, request, now)
        break
      case 'read':
        this.#effects.reply(key, request.name, { kind: 'view', view: readOf(lease, now) })
        break
      case 'watch':
        this.#watch(lease, key)
        break
    }
    this.#leases.forgetIfUnused(lease)
  }

  #acquire(lease: Lease, key: RequestKey, request: AcquireRequest, now: MonotonicMs): void {
    const { entry } = lease
    if (isSameToken(entry.token, request.token)) {
      if (entry.holder !== undefined && now < lease.expiresAt) {
        // The reply to an earlier attempt was lost. This retry counts as a renewal.
        lease.expiresAt = now + entry.ttlMs
        this.#effects.reply(key, entry.name, { kind: 'granted', epoch: entry.epoch })
        return
      }
      // This is a late duplicate of a grant that was since released. Nobody awaits the reply.
      if (entry.holder === undefined) return this.#effects.refuse(key, entry.name, 'lost')
    }
    const waiting = lease.waiters.findIndex((w) => isSameToken(w.request.token, request.token))
    if (waiting !== -1) {
      this.#names.delete(lease.waiters[waiting]?.key ?? key)
      this.#names.set(key, entry.name)
      lease.waiters[waiting] = { key, request }
    } else if (!isExpected(entry, request)) {
      this.#effects.refuse(key, entry.name, 'changed')
    } else if (entry.holder === undefined || now >= lease.expiresAt || isSeized(entry, request)) {
      this.#grant(lease, { key, request }, this.#leases.nextEpoch(entry), now)
    } else if (entry.token.length === 0 && entry.holder === request.holder) {
      // A transfer from before a restore may already have been claimed with a token we never saw.
      const isAbove = entry.epoch > this.#epochFloor
      this.#grant(
        lease,
        { key, request },
        isAbove ? entry.epoch : this.#leases.nextEpoch(entry),
        now,
      )
    } else if (!request.wait) {
      this.#effects.refuse(key, entry.name, 'held')
    } else if (lease.waiters.length >= this.#waitersMax) {
      this.#effects.refuse(key, entry.name, 'full')
    } else {
      lease.waiters.push({ key, request })
      this.#names.set(key, entry.name)
    }
  }

  /** Grants a lease, under a new epoch or that of the transfer which its target claims. */
  #grant(lease: Lease, to: Waiter, epoch: FencingEpoch, now: MonotonicMs): void {
    const { holder, token, ttlMs, record } = to.request
    const { entry } = lease
    const isClaim = epoch === entry.epoch && entry.prior !== undefined
    lease.expiresAt = now + ttlMs
    this.#change(lease, {
      name: entry.name,
      epoch,
      version: this.#leases.nextVersion(entry),
      holder,
      ttlMs,
      record,
      token,
      sequence: 0,
      // Keep `prior` across the claim, because the reply to `transfer` may have been lost.
      ...(isClaim ? { prior: entry.prior } : {}),
    })
    this.#names.delete(to.key)
    this.#effects.reply(to.key, entry.name, { kind: 'granted', epoch })
    this.#notify(lease)
  }

  #update(lease: Lease, key: RequestKey, request: UpdateRequest, now: MonotonicMs): void {
    const { entry } = lease
    if (!isHeld(lease, request, now, this.#epochFloor))
      this.#effects.refuse(key, entry.name, 'lost')
    else if (request.sequence < entry.sequence) this.#effects.refuse(key, entry.name, 'changed')
    else {
      const { record, sequence } = request
      const isCopy = sequence === entry.sequence
      if (!isCopy) this.#change(lease, { ...entry, version: entry.version + 1n, record, sequence })
      this.#effects.reply(key, entry.name, { kind: 'updated' })
      if (!isCopy) this.#notify(lease)
    }
  }

  #transfer(lease: Lease, key: RequestKey, request: TransferRequest, now: MonotonicMs): void {
    const { entry } = lease
    const { prior } = entry
    if (
      prior !== undefined &&
      prior.epoch === request.epoch &&
      entry.holder === request.to &&
      isSameToken(prior.token, request.token)
    ) {
      this.#effects.reply(key, entry.name, { kind: 'transferred', epoch: entry.epoch })
      return
    }
    if (!isHeld(lease, request, now, this.#epochFloor))
      return this.#effects.refuse(key, entry.name, 'lost')
    const epoch = this.#leases.nextEpoch(entry)
    lease.expiresAt = now + entry.ttlMs
    this.#change(lease, {
      ...entry,
      epoch,
      version: entry.version + 1n,
      holder: request.to,
      token: NO_BYTES,
      sequence: 0,
      prior: { epoch: entry.epoch, token: entry.token },
    })
    this.#effects.reply(key, entry.name, { kind: 'transferred', epoch })
    this.#notify(lease)
    const target = lease.waiters.findIndex((waiter) => waiter.request.holder === request.to)
    const [waiter] = target === -1 ? [] : lease.waiters.splice(target, 1)
    if (waiter !== undefined) this.#grant(lease, waiter, epoch, now)
  }

  #release(lease: Lease, key: RequestKey, request: LeaseClaim, now: MonotonicMs): void {
    const { entry } = lease
    if (entry.epoch !== request.epoch || !isSameToken(entry.token, request.token))
      return this.#effects.refuse(key, entry.name, 'lost')
    if (entry.holder === undefined) {
      this.#effects.reply(key, entry.name, { kind: 'released' }) // a duplicate
      return
    }
    if (entry.holder !== request.holder) return this.#effects.refuse(key, entry.name, 'lost')
    this.#free(lease)
    this.#effects.reply(key, entry.name, { kind: 'released' })
    this.#notify(lease)
    this.#settle(lease, now)
  }

  #free(lease: Lease): void {
    const { holder: _, prior: __, ...free } = lease.entry
    this.#change(lease, { ...free, version: free.version + 1n })
  }

  #watch(lease: Lease, key: RequestKey): void {
    if (lease.watchers.size >= LEASE_WATCHERS_MAX)
      return this.#effects.refuse(key, lease.entry.name, 'full')
    lease.watchers.add(key)
    this.#names.set(key, lease.entry.name)
    this.#effects.view(key, viewOf(lease.entry))
  }

  #cancel(key: RequestKey): void {
    const name = this.#names.get(key)
    const lease = name === undefined ? undefined : this.#leases.get(name)
    this.#names.delete(key)
    if (lease === undefined) return
    const count = lease.waiters.length
    lease.waiters = lease.waiters.filter((waiter) => waiter.key !== key)
    // Reply, so that the client knows that it was not granted at the last moment.
    if (lease.waiters.length < count) this.#effects.refuse(key, lease.entry.name, 'held')
    else if (lease.watchers.delete(key)) this.#effects.refuse(key, lease.entry.name, 'lost')
    this.#leases.forgetIfUnused(lease)
  }

  #notDurable(
    names: readonly string[],
    durable: readonly LeaseEntry[],
    doubt: boolean,
    now: MonotonicMs,
  ): void {
    for (const name of names) {
      // The last durable holder may have been renewed by a later change, so restart its TTL.
      const entry = durable.find((one) => one.name === name) ?? this.#leases.unknown(name)
      const lease = this.#leases.restore(entry, now)
      lease.doubt ||= doubt
      if (lease.doubt) {
        for (const waiter of lease.waiters) this.#refuseWaiter(waiter, name, 'unavailable')
        lease.waiters = []
      } else this.#notify(lease) // a watch begun meanwhile may have lost its first view
      this.#leases.forgetIfUnused(lease)
    }
  }

  /** Grants a free or expired lease to the first waiter. */
  #settle(lease: Lease, now: MonotonicMs): void {
    if (lease.doubt) return
    if (lease.entry.holder !== undefined && now < lease.expiresAt) return
    const first = lease.waiters.shift()
    if (first !== undefined) this.#grant(lease, first, this.#leases.nextEpoch(lease.entry), now)
  }

  #change(lease: Lease, entry: LeaseEntry): void {
    lease.entry = entry
    this.#leases.countNumbers(entry)
    this.#effects.persist(entry)
  }

  /** Notifies watchers of a change, and refuses waiters that expect another version. */
  #notify(lease: Lease): void {
    const view = viewOf(lease.entry)
    for (const key of lease.watchers) this.#effects.view(key, view)
    lease.waiters = lease.waiters.filter((waiter) => {
      if (isExpected(lease.entry, waiter.request)) return true
      this.#refuseWaiter(waiter, view.name, 'changed')
      return false
    })
  }

  #refuseWaiter(waiter: Waiter, name: string, why: LeaseRefusal): void {
    this.#names.delete(waiter.key)
    this.#effects.refuse(waiter.key, name, why)
  }
}
