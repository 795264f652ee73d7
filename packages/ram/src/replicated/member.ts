import type { AbortOptions, FencingLease, LeaseInit, LeaseView, NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { pause, unlessAborted, withTimeout } from '@mycelium/interface/system'
import {
  claimOf,
  decodeRecord,
  encodeRecord,
  type Holder,
  type HolderRecord,
  includesHolder,
  type Move,
  moveOf,
  waitOf,
  withoutMember,
} from '../core/holders.ts'
import {
  BusyError,
  ImageError,
  MemoryLostError,
  NotPrimaryError,
  RamClosedError,
  RegionError,
} from '../errors.ts'
import type { Region } from '../region-types.ts'
import { type MemoryConfig, resolveOptions } from './config.ts'
import { READY_POLL_MS, RELEASE_MS_MAX, RETRY_MS } from './constants.ts'
import type { Work } from './draft.ts'
import { Follower } from './follower.ts'
import { Term } from './term.ts'
import type {
  Draft,
  MemoryRole,
  ReplicatedMemory,
  ReplicatedMemoryEvents,
  ReplicateOptions,
} from './types.ts'

/** The open names of each cluster. A second member would take the first for a dead process. */
const openNames = new WeakMap<object, Set<string>>()

/**
 * Joins the replicated memory `name` of a cluster. The call is the same on every member and at
 * every start, and resolves at once. The member then catches up with the primary, or becomes it.
 *
 * Rejects with a `TypeError` or `RangeError` for a wrong option, with `ERR_RAM_BUSY` if this member
 * has that name open, and with `ERR_RAM_NO_ADDON`.
 */
export async function replicate(options: ReplicateOptions): Promise<ReplicatedMemory> {
  const config = resolveOptions(options)
  const { cluster, name } = config
  const names = openNames.get(cluster.channels) ?? new Set()
  if (names.has(name)) throw new BusyError(`the memory ${name} is already open on this member`)
  const member = new Member(config, () => names.delete(name))
  openNames.set(cluster.channels, names.add(name))
  return member
}

/** The state of the lease, with its record decoded. */
interface Reading {
  readonly view: LeaseView
  readonly record: HolderRecord | undefined
}

/** Changes between the roles as `core/holders.ts` decides. */
export class Member extends TypedTarget<ReplicatedMemoryEvents> implements ReplicatedMemory {
  readonly #config: MemoryConfig
  readonly #self: Holder
  /** Aborts with the reason for which the memory is closed. */
  readonly #closing = new AbortController()
  /** Aborts after that, when no other member needs this one's image. */
  readonly #stopping = new AbortController()
  readonly #closed: Promise<void>
  #region: Region
  /** The image hash of the last complete image that the region had, if it had any. */
  #root: bigint | undefined
  #role: MemoryRole = 'joining'
  #roleChanged = Promise.withResolvers<void>()
  #following: Follower | undefined
  /** The primary that the record named when it was last read. */
  #announced: HolderRecord['primary']
  #resets: number | undefined
  #term: Term | undefined

  constructor(config: MemoryConfig, onClosed: () => void) {
    super()
    this.#config = config
    this.#self = { member: config.cluster.self, incarnation: config.replication.newIncarnation() }
    this.#region = config.replication.createRegion()
    this.#closed = this.#run().finally(onClosed)
  }

  get bytes(): number {
    return this.#config.bytes
  }

  get role(): MemoryRole {
    return this.#role
  }

  get primary(): NodeId | undefined {
    return this.#role === 'primary' ? this.#self.member : this.#following?.primary
  }

  get primaryAddress(): string | undefined {
    if (this.#role === 'primary') return this.#config.address
    return this.#announced?.member === this.primary ? this.#announced?.address : undefined
  }

  get resets(): number {
    return this.#resets ?? 0
  }

  async ready(options?: AbortOptions): Promise<void> {
    checkOptions('ready', options, ABORT_OPTIONS)
    const signal = AbortSignal.any([this.#closing.signal].concat(options?.signal ?? []))
    const { cluster } = this.#config
    // The record of the holders is in the store, which the next stop must not lose either.
    await cluster.ready?.({ signal })
    for (; ; await pause(READY_POLL_MS, signal, cluster.clock)) {
      signal.throwIfAborted()
      if (this.#role === 'joining') continue
      try {
        if (includesHolder((await this.#read(signal)).record?.holders ?? [], this.#self)) return
      } catch (error) {
        if (!isPassing(errorOf(error))) throw error
      }
    }
  }

  async becomePrimary(options?: AbortOptions): Promise<void> {
    checkOptions('becomePrimary', options, ABORT_OPTIONS)
    for (;;) {
      options?.signal?.throwIfAborted()
      this.#closing.signal.throwIfAborted()
      if (this.#role === 'primary') return
      await unlessAborted(this.#roleChanged.promise, options?.signal)
    }
  }

  async update<Result>(change: (draft: Draft) => Result, options?: AbortOptions): Promise<Result> {
    checkType('change', change, 'function')
    checkOptions('update', options, ABORT_OPTIONS)
    return (await this.#call({ run: change, isUpdate: true }, options?.signal)) as Result
  }

  async read<Result>(look: (draft: Draft) => Result, options?: AbortOptions): Promise<Result> {
    checkType('look', look, 'function')
    checkOptions('read', options, ABORT_OPTIONS)
    return (await this.#call({ run: look, isUpdate: false }, options?.signal)) as Result
  }

  async close(): Promise<void> {
    this.#close(undefined)
    await this.#closed
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  #call(work: Work, signal: AbortSignal | undefined): Promise<unknown> {
    signal?.throwIfAborted()
    if (this.#role !== 'primary' || this.#term === undefined) throw this.#refusal()
    return this.#term.call(work, signal)
  }

  #refusal(): Error {
    const { signal } = this.#closing
    return signal.aborted
      ? errorOf(signal.reason)
      : new NotPrimaryError(this.#config.name, this.primary, this.primaryAddress)
  }

  #close(failure: Error | undefined): void {
    this.#closing.abort(failure ?? new RamClosedError(`the memory ${this.#config.name} is closed`))
    const stop = (): void => this.#stopping.abort(this.#closing.signal.reason)
    const handingOver = failure === undefined ? this.#term?.handOver() : undefined
    if (handingOver === undefined) stop()
    else void handingOver.then(stop)
    this.#setRole('closed', failure)
  }

  #setRole(role: MemoryRole, reason?: Error): void {
    if (role === this.#role || this.#role === 'closed') return
    this.#role = role
    this.#roleChanged.resolve()
    this.#roleChanged = Promise.withResolvers()
    this.emit('role', { role, ...(reason && { reason }) })
  }

  #report(reason: Error): void {
    if (this.#role !== 'closed') this.emit('retrying', { reason })
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing
    const { cluster } = this.#config
    using _hold = cluster.changes?.hold((leaving) => this.#obstacle(leaving))
    while (!signal.aborted) {
      try {
        await this.#move()
      } catch (error) {
        const reason: Error & { readonly code?: string } = errorOf(error)
        if (reason.code === 'ERR_LEASE_CHANGED') continue
        if (isPassing(reason)) this.#report(reason)
        else this.#close(reason)
      }
      await pause(RETRY_MS, signal, cluster.clock)
    }
    await this.#unfollow()
    this.#region.close()
  }

  /** Returns why no other member may stop or be removed yet, if there is a reason. */
  async #obstacle(leaving: readonly NodeId[]): Promise<string | undefined> {
    const { view, record } = await this.#read(this.#stopping.signal)
    const { name } = this.#config
    const isPrimary = view.holder === this.#self.member
    const connected = isPrimary ? (this.#term?.holders ?? []) : undefined
    const wait = waitOf({ record, self: this.#self, leaving, connected })
    return wait && `the memory ${name} ${wait}`
  }

  async #read(signal: AbortSignal): Promise<Reading> {
    const { cluster, leaseName } = this.#config
    const view = await cluster.leases.read(leaseName, { signal })
    const record = decodeRecord(leaseName, view.record)
    this.#countResets(record)
    return { view, record }
  }

  #countResets(record: HolderRecord | undefined): void {
    const resets = record?.resets ?? 0
    const before = this.#resets ?? resets
    this.#resets = Math.max(before, resets)
    if (resets > before) this.emit('reset', { resets })
  }

  /** Reads the lease, and acts on it until it changes. */
  async #move(): Promise<void> {
    const { name, bytes, whenLost } = this.#config
    const { view, record } = await this.#read(this.#closing.signal)
    if (record !== undefined && record.bytes !== bytes) {
      throw new RegionError(`the memory ${name} has ${record.bytes} bytes, not ${bytes}`)
    }
    const isLeaseFree = view.holder === undefined
    const move = moveOf({ record, isLeaseFree, self: this.#self, whenLost })
    if (move === 'fail') throw new MemoryLostError(name)
    this.#announced = record?.primary
    await this.#follow(view)
    this.#setRole(move === 'campaign' ? 'standby' : 'joining')
    if (move !== 'follow') await this.#takeLease({ view, record }, move)
  }

  /** Waits for the lease, and then makes the move. */
  async #takeLease({ view, record }: Reading, move: Move): Promise<void> {
    const { cluster, bytes, ttlMs, address, replication } = this.#config
    const { member } = this.#self
    const claim = claimOf(record, move, { member, bytes, address })
    // The lease gets its first record with its first holders. Until then, nothing can be lost.
    const init = { ttlMs, record: record ? encodeRecord(claim) : view.record, lasts: true }
    const gone = move === 'campaign' ? this.#following?.gone : undefined
    await using lease = await this.#acquire({ ...init, expectVersion: view.version }, gone)
    try {
      // From here on, the former primary gets no acknowledgement from this holder.
      await this.#unfollow()
      if (move === 'found') {
        const former = this.#region
        this.#region = replication.createRegion()
        former.close()
        this.#countResets(claim)
      } else if (!(await this.#holdsImage(claim))) {
        const { signal } = this.#closing
        return await lease.update(encodeRecord(withoutMember(claim, member)), { signal })
      }
      await this.#lead(lease, claim)
    } finally {
      const limit = { clock: cluster.clock, ms: RELEASE_MS_MAX }
      // A lease that cannot be released expires.
      await withTimeout(limit, (late) => lease.release({ signal: late })).catch(() => {})
    }
  }

  /** Waits until the lease is free, or seizes it once the primary is `gone`. */
  async #acquire(init: LeaseInit, gone: AbortSignal | undefined): Promise<FencingLease> {
    const { cluster, leaseName } = this.#config
    const { signal } = this.#closing
    try {
      const waiting = gone ? AbortSignal.any([signal, gone]) : signal
      return await cluster.leases.acquire(leaseName, init, { signal: waiting })
    } catch (error) {
      if (gone?.aborted !== true) throw error
      return await cluster.leases.acquire(leaseName, { ...init, seize: true }, { signal })
    }
  }

  /** Returns true if this process is a holder, and its region still has that image. */
  async #holdsImage({ holders }: HolderRecord): Promise<boolean> {
    if (!holders.some(({ incarnation }) => incarnation === this.#self.incarnation)) return false
    if (this.#root === (await rootOf(this.#region))) return true
    this.#report(new ImageError('this member cannot take over, because its image is incomplete'))
    return false
  }

  async #lead(lease: FencingLease, record: HolderRecord): Promise<void> {
    const term: Term = new Term(this.#config, {
      region: this.#region,
      lease,
      self: this.#self,
      record,
      signal: AbortSignal.any([lease.lost, this.#stopping.signal]),
      report: (reason) => this.#report(reason),
      started: () => {
        this.#term = term
        this.#setRole('primary')
      },
      ended: () => {
        this.#term = undefined
        this.#setRole('joining')
        return this.#refusal()
      },
    })
    try {
      await term.run()
    } finally {
      // The region has only whole updates, so this member remains a holder.
      if (this.#role !== 'closed') this.#root = await rootOf(this.#region)
    }
  }

  /** Follows the holder of the lease, if that is another member. */
  async #follow({ holder: primary, epoch }: LeaseView): Promise<void> {
    if (primary !== undefined && epoch === this.#following?.epoch) return
    await this.#unfollow()
    if (primary === undefined || primary === this.#self.member) return
    this.#following = new Follower(this.#config, {
      region: this.#region,
      primary,
      epoch,
      incarnation: this.#self.incarnation,
      applied: (root) => (this.#root = root),
      report: (reason) => this.#report(reason),
      failed: (reason) => this.#close(reason),
    })
  }

  async #unfollow(): Promise<void> {
    const following = this.#following
    this.#following = undefined
    await following?.stop()
  }
}

/** Returns true for a failure that may pass. Closing the memory would discard an image. */
function isPassing({ code }: NodeJS.ErrnoException): boolean {
  if (code === 'ERR_RAM_MEMORY') return true
  return String(code).startsWith('ERR_LEASE_') && code !== 'ERR_LEASE_CLOSED'
}

/** Computes the image hash of what a region contains now. */
async function rootOf(region: Region): Promise<bigint> {
  const { buffer, byteOffset, length } = await region.hashPages()
  const hashes = new BigUint64Array(buffer, byteOffset, length / 8)
  return hashes.reduce((sum, hash) => BigInt.asUintN(64, sum + hash), 0n)
}
