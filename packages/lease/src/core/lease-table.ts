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
import type { FencingEpoch, LeaseView, MonotonicMs, NodeId } from '@mycelium/interface'
import { highestOf, isUnused, LEASE_NAMES_MAX, type LeaseNumbers, NO_NUMBERS } from './eviction.ts'
import { isSameToken, type LeaseEntry, NO_BYTES, unknownEntry, viewOf } from './lease-entry.ts'
import type {
  AcquireRequest,
  LeaseClaim,
  LeaseRefusal,
  LeaseReply,
  LeaseRequest,
  TransferRequest,
  UpdateRequest,
} from './lease-messages.ts'
import { termsOf } from './lease-terms.ts'
import {
  isAbandoned,
  isExpected,
  isInUse,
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

export type { RequestKey }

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

/**
 * An effect, to be executed in order. A `reply` or `view` for a name may be sent only after every
 * earlier `persist` of that name is durable, except that `renewed` need not wait for updates.
 * `persist` replaces the entry of its name.
 */
export type LeaseTableEffect =
  | { readonly type: 'persist'; readonly entry: LeaseEntry }
  | {
      readonly type: 'reply'
      readonly key: RequestKey
      readonly name: string
      readonly reply: LeaseReply
      /**
       * True if the reply is valid only while this table is still the grantor, and the step
       * persists nothing that would prove it: a renewal, repeated grant, read or refusal. A leader
       * must then confirm its leadership after the step. The sole writer of a disk need not.
       */
      readonly mustConfirm: boolean
    }
  /** A view for a watch. It may be stale, since a watch guarantees only order. */
  | { readonly type: 'view'; readonly key: RequestKey; readonly view: LeaseView }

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
  readonly #leases = new Map<string, Lease>()
  /** The lease name of each waiter and watcher, by key. */
  readonly #names = new Map<RequestKey, string>()
  readonly #epochFloor: FencingEpoch
  readonly #waitersMax: number
  #highest = NO_NUMBERS
  #hasForgotten: boolean
  #effects: LeaseTableEffect[] = []
  /** The names that the current step persists. */
  readonly #persisted = new Set<string>()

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
    for (const entry of entries) this.#restore(entry, now)
    this.#hasForgotten = this.#leases.size > LEASE_NAMES_MAX // its store may evict at any time
  }

  /**
   * @param now - the time of processing, not of arrival. It must never decrease
   * @returns the effects, in the order in which they must be executed
   */
  step(input: LeaseTableInput, now: MonotonicMs): LeaseTableEffect[] {
    this.#effects = []
    this.#persisted.clear()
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
    return this.#effects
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
    const lease = this.#lease(request.name, now)
    if (lease === undefined) {
      this.#refuse(key, request.name, 'full')
      return
    }
    if (lease.doubt) {
      this.#refuse(key, request.name, 'unavailable')
      return
    }
    this.#settle(lease, now)
    switch (request.op) {
      case 'acquire':
        this.#acquire(lease, key, request, now)
        break
      case 'renew':
        if (!this.#isHeld(lease, request, now)) this.#refuse(key, request.name, 'lost')
        else {
          lease.expiresAt = now + lease.entry.ttlMs
          this.#reply(key, request.name, { kind: 'renewed' })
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
        this.#reply(key, request.name, { kind: 'view', view: readOf(lease, now) })
        break
      case 'watch':
        this.#watch(lease, key)
        break
    }
    this.#forgetIfUnused(lease)
  }

  #acquire(lease: Lease, key: RequestKey, request: AcquireRequest, now: MonotonicMs): void {
    const { entry } = lease
    if (isSameToken(entry.token, request.token)) {
      if (entry.holder !== undefined && now < lease.expiresAt) {
        // The reply to an earlier attempt was lost. This retry counts as a renewal.
        lease.expiresAt = now + entry.ttlMs
        this.#reply(key, entry.name, { kind: 'granted', epoch: entry.epoch })
        return
      }
      // This is a late duplicate of a grant that was since released. Nobody awaits the reply.
      if (entry.holder === undefined) {
        this.#refuse(key, entry.name, 'lost')
        return
      }
    }
    const waiting = lease.waiters.findIndex((w) => isSameToken(w.request.token, request.token))
    if (waiting !== -1) {
      this.#names.delete(lease.waiters[waiting]?.key ?? key)
      this.#names.set(key, entry.name)
      lease.waiters[waiting] = { key, request }
    } else if (!isExpected(entry, request)) {
      this.#refuse(key, entry.name, 'changed')
    } else if (entry.holder === undefined || now >= lease.expiresAt || isSeized(entry, request)) {
      this.#grant(lease, { key, request }, this.#nextEpoch(entry), now)
    } else if (entry.token.length === 0 && entry.holder === request.holder) {
      // A transfer from before a restore may already have been claimed with a token we never saw.
      const isAbove = entry.epoch > this.#epochFloor
      this.#grant(lease, { key, request }, isAbove ? entry.epoch : this.#nextEpoch(entry), now)
    } else if (!request.wait) {
      this.#refuse(key, entry.name, 'held')
    } else if (lease.waiters.length >= this.#waitersMax) {
      this.#refuse(key, entry.name, 'full')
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
      version: this.#lastOf(entry).version + 1n,
      holder,
      ttlMs,
      record,
      token,
      sequence: 0,
      // Keep `prior` across the claim, because the reply to `transfer` may have been lost.
      ...(isClaim ? { prior: entry.prior } : {}),
    })
    this.#names.delete(to.key)
    this.#reply(to.key, entry.name, { kind: 'granted', epoch })
    this.#notify(lease)
  }

  #update(lease: Lease, key: RequestKey, request: UpdateRequest, now: MonotonicMs): void {
    const { entry } = lease
    if (!this.#isHeld(lease, request, now)) this.#refuse(key, entry.name, 'lost')
    else if (request.sequence < entry.sequence) this.#refuse(key, entry.name, 'changed')
    else {
      const { record, sequence } = request
      const isCopy = sequence === entry.sequence
      if (!isCopy) this.#change(lease, { ...entry, version: entry.version + 1n, record, sequence })
      this.#reply(key, entry.name, { kind: 'updated' })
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
      this.#reply(key, entry.name, { kind: 'transferred', epoch: entry.epoch })
      return
    }
    if (!this.#isHeld(lease, request, now)) {
      this.#refuse(key, entry.name, 'lost')
      return
    }
    const epoch = this.#nextEpoch(entry)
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
    this.#reply(key, entry.name, { kind: 'transferred', epoch })
    this.#notify(lease)
    const target = lease.waiters.findIndex((waiter) => waiter.request.holder === request.to)
    const [waiter] = target === -1 ? [] : lease.waiters.splice(target, 1)
    if (waiter !== undefined) this.#grant(lease, waiter, epoch, now)
  }

  #release(lease: Lease, key: RequestKey, request: LeaseClaim, now: MonotonicMs): void {
    const { entry } = lease
    if (entry.epoch !== request.epoch || !isSameToken(entry.token, request.token)) {
      this.#refuse(key, entry.name, 'lost')
      return
    }
    if (entry.holder === undefined) {
      this.#reply(key, entry.name, { kind: 'released' }) // a duplicate
      return
    }
    if (entry.holder !== request.holder) {
      this.#refuse(key, entry.name, 'lost')
      return
    }
    this.#free(lease)
    this.#reply(key, entry.name, { kind: 'released' })
    this.#notify(lease)
    this.#settle(lease, now)
  }

  #free(lease: Lease): void {
    const { holder: _, prior: __, ...free } = lease.entry
    this.#change(lease, { ...free, version: free.version + 1n })
  }

  #watch(lease: Lease, key: RequestKey): void {
    if (lease.watchers.size >= LEASE_WATCHERS_MAX) {
      this.#refuse(key, lease.entry.name, 'full')
      return
    }
    lease.watchers.add(key)
    this.#names.set(key, lease.entry.name)
    this.#effects.push({ type: 'view', key, view: viewOf(lease.entry) })
  }

  #cancel(key: RequestKey): void {
    const name = this.#names.get(key)
    const lease = name === undefined ? undefined : this.#leases.get(name)
    this.#names.delete(key)
    if (lease === undefined) return
    const count = lease.waiters.length
    lease.waiters = lease.waiters.filter((waiter) => waiter.key !== key)
    // Reply, so that the client knows that it was not granted at the last moment.
    if (lease.waiters.length < count) this.#refuse(key, lease.entry.name, 'held')
    else if (lease.watchers.delete(key)) this.#refuse(key, lease.entry.name, 'lost')
    this.#forgetIfUnused(lease)
  }

  #notDurable(
    names: readonly string[],
    durable: readonly LeaseEntry[],
    doubt: boolean,
    now: MonotonicMs,
  ): void {
    for (const name of names) {
      // The last durable holder may have been renewed by a later change, so restart its TTL.
      this.#restore(durable.find((entry) => entry.name === name) ?? this.#unknown(name), now)
      const lease = this.#leases.get(name)
      if (lease === undefined) continue
      lease.doubt ||= doubt
      if (lease.doubt) {
        for (const waiter of lease.waiters) this.#refuseWaiter(waiter, name, 'unavailable')
        lease.waiters = []
      } else this.#notify(lease) // a watch begun meanwhile may have lost its first view
      this.#forgetIfUnused(lease)
    }
  }

  #restore(entry: LeaseEntry, now: MonotonicMs): void {
    const lease = this.#leases.get(entry.name)
    const expiresAt = now + entry.ttlMs
    this.#highest = highestOf(this.#highest, entry)
    if (lease !== undefined) {
      lease.entry = entry
      lease.expiresAt = expiresAt
    } else {
      const watchers = new Set<RequestKey>()
      this.#leases.set(entry.name, { entry, expiresAt, waiters: [], watchers, doubt: false })
    }
  }

  /** Grants a free or expired lease to the first waiter. */
  #settle(lease: Lease, now: MonotonicMs): void {
    if (lease.doubt) return
    if (lease.entry.holder !== undefined && now < lease.expiresAt) return
    const first = lease.waiters.shift()
    if (first !== undefined) this.#grant(lease, first, this.#nextEpoch(lease.entry), now)
  }

  /** Returns the numbers to continue from. An unknown name may be one that was evicted. */
  #lastOf(entry: LeaseEntry): LeaseNumbers {
    return entry.epoch === 0n && this.#hasForgotten ? highestOf(this.#highest, entry) : entry
  }

  #nextEpoch(entry: LeaseEntry): FencingEpoch {
    const { epoch } = this.#lastOf(entry)
    return (epoch > this.#epochFloor ? epoch : this.#epochFloor) + 1n
  }

  #change(lease: Lease, entry: LeaseEntry): void {
    lease.entry = entry
    this.#highest = highestOf(this.#highest, entry)
    this.#persisted.add(entry.name)
    this.#effects.push({ type: 'persist', entry })
  }

  /** Notifies watchers of a change, and refuses waiters that expect another version. */
  #notify(lease: Lease): void {
    const view = viewOf(lease.entry)
    for (const key of lease.watchers) this.#effects.push({ type: 'view', key, view })
    lease.waiters = lease.waiters.filter((waiter) => {
      if (isExpected(lease.entry, waiter.request)) return true
      this.#refuseWaiter(waiter, view.name, 'changed')
      return false
    })
  }

  #isHeld(lease: Lease, claim: LeaseClaim, now: MonotonicMs): boolean {
    const { entry } = lease
    const isCurrent = entry.holder === claim.holder && entry.epoch === claim.epoch
    if (!isCurrent || !isSameToken(entry.token, claim.token)) return false
    const { lasts, renewsLate } = termsOf(entry.token)
    // A restored backup may lack a later grant, whose holder has acted while this one was paused.
    if (renewsLate && !lasts) return entry.epoch > this.#epochFloor
    return lasts || now < lease.expiresAt
  }

  /** Finds or creates a lease. Returns `undefined` if the name is new and the table is full. */
  #lease(name: string, now: MonotonicMs): Lease | undefined {
    const known = this.#leases.get(name)
    if (known !== undefined || !this.#makeRoom(now)) return known
    const watchers = new Set<RequestKey>()
    const entry = this.#unknown(name)
    const lease = { entry, expiresAt: 0, waiters: [], watchers, doubt: false }
    this.#leases.set(name, lease)
    return lease
  }

  /** Nobody may ever ask for an abandoned lease again, so it is freed here and then evicted. */
  #makeRoom(now: MonotonicMs): boolean {
    for (const [name, lease] of this.#leases) {
      if (this.#leases.size < LEASE_NAMES_MAX) break
      if (isInUse(lease)) continue
      if (isAbandoned(lease, now)) this.#free(lease)
      if (!isUnused(lease.entry)) continue
      this.#leases.delete(name)
      this.#hasForgotten = true
    }
    return this.#leases.size < LEASE_NAMES_MAX
  }

  /** A restored backup may lack this name, so its versions start at the epoch floor too. */
  #unknown(name: string): LeaseEntry {
    return unknownEntry(name, this.#epochFloor)
  }

  /** Drops a name that was requested but never granted, so that it takes no slot. */
  #forgetIfUnused(lease: Lease): void {
    if (lease.entry.epoch === 0n && !isInUse(lease)) this.#leases.delete(lease.entry.name)
  }

  #refuseWaiter(waiter: Waiter, name: string, why: LeaseRefusal): void {
    this.#names.delete(waiter.key)
    this.#refuse(waiter.key, name, why)
  }

  #refuse(key: RequestKey, name: string, why: LeaseRefusal): void {
    this.#reply(key, name, { kind: 'refused', why })
  }

  #reply(key: RequestKey, name: string, reply: LeaseReply): void {
    // A refusal for a lease in doubt reveals no state, so there is nothing to confirm.
    const isSilent = reply.kind === 'refused' && reply.why === 'unavailable'
    const mustConfirm = !isSilent && !this.#persisted.has(name)
    this.#effects.push({ type: 'reply', key, name, reply, mustConfirm })
  }
}
