import { randomBytes } from 'node:crypto'
import type {
  AbortOptions,
  FencingEpoch,
  FencingLease,
  LeaseView,
  NodeId,
} from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { pause, unlessAborted, withTimeout } from '@mycelium/interface/system'
import {
  decodeRecord,
  encodeRecord,
  type Holder,
  type HolderRecord,
  moveOf,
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
import { makeRegion } from '../region.ts'
import { type MemoryConfig, resolveOptions } from './config.ts'
import { INCARNATION_BYTES, RELEASE_MS_MAX, RETRY_MS } from './constants.ts'
import type { Work } from './draft.ts'
import { follow } from './follow.ts'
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

interface Following {
  readonly primary: NodeId
  readonly epoch: FencingEpoch
  readonly ends: AbortController
  readonly ended: Promise<void>
}

/** Changes between the roles as `core/holders.ts` decides. */
class Member extends TypedTarget<ReplicatedMemoryEvents> implements ReplicatedMemory {
  readonly #config: MemoryConfig
  readonly #self: Holder
  /** Aborts with the reason for which the memory is closed. */
  readonly #closing = new AbortController()
  readonly #closed: Promise<void>
  #region: Region
  /** The image hash of the last complete image that the region had, if it had any. */
  #root: bigint | undefined
  #role: MemoryRole = 'joining'
  #roleChanged = Promise.withResolvers<void>()
  #following: Following | undefined
  #term: Term | undefined

  constructor(config: MemoryConfig, onClosed: () => void) {
    super()
    this.#config = config
    const incarnation = randomBytes(INCARNATION_BYTES).toString('hex')
    this.#self = { member: config.cluster.self, incarnation }
    this.#region = makeRegion({ bytes: config.bytes })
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
      : new NotPrimaryError(this.#config.name, this.primary)
  }

  #close(failure: Error | undefined): void {
    this.#closing.abort(failure ?? new RamClosedError(`the memory ${this.#config.name} is closed`))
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
    while (!signal.aborted) {
      try {
        await this.#move()
      } catch (error) {
        const reason: Error & { readonly code?: string } = errorOf(error)
        if (reason.code === 'ERR_LEASE_CHANGED') continue
        if (isPassing(reason.code)) this.#report(reason)
        else this.#close(reason)
      }
      await pause(RETRY_MS, signal, this.#config.cluster.clock)
    }
    await this.#unfollow()
    this.#region.close()
  }

  /** Reads the lease, and acts on it until it changes. */
  async #move(): Promise<void> {
    const { cluster, leaseName, name, bytes, whenLost } = this.#config
    const view = await cluster.leases.read(leaseName, { signal: this.#closing.signal })
    const record = decodeRecord(leaseName, view.record)
    if (record !== undefined && record.bytes !== bytes) {
      throw new RegionError(`the memory ${name} has ${record.bytes} bytes, not ${bytes}`)
    }
    const isLeaseFree = view.holder === undefined
    const move = moveOf({ record, isLeaseFree, self: this.#self, whenLost })
    if (move === 'fail') throw new MemoryLostError(name)
    await this.#follow(view)
    this.#setRole(move === 'campaign' ? 'standby' : 'joining')
    if (move !== 'follow') await this.#takeLease(view, move === 'found' ? undefined : record)
  }

  /** Waits for the lease. Without a `record` to continue from, the memory starts with zeros. */
  async #takeLease(view: LeaseView, record: HolderRecord | undefined): Promise<void> {
    const { cluster, leaseName, bytes, ttlMs } = this.#config
    const init = { ttlMs, record: view.record, expectVersion: view.version }
    const { signal } = this.#closing
    await using lease = await cluster.leases.acquire(leaseName, init, { signal })
    try {
      // From here on, the former primary gets no acknowledgement from this holder.
      await this.#unfollow()
      if (record === undefined) {
        const former = this.#region
        this.#region = makeRegion({ bytes })
        former.close()
      } else if (!(await this.#holdsImage(record))) {
        const rest = withoutMember(record, this.#self.member)
        return await lease.update(encodeRecord(rest), { signal })
      }
      await this.#lead(lease, record?.holders ?? [])
    } finally {
      const limit = { clock: cluster.clock, ms: RELEASE_MS_MAX }
      // A lease that cannot be released expires.
      await withTimeout(limit, (late) => lease.release({ signal: late })).catch(() => {})
    }
  }

  /** Returns true if this process is a holder, and its region still has that image. */
  async #holdsImage({ holders }: HolderRecord): Promise<boolean> {
    if (!holders.some(({ incarnation }) => incarnation === this.#self.incarnation)) return false
    if (this.#root === (await rootOf(this.#region))) return true
    this.#report(new ImageError('this member cannot take over, because its image is incomplete'))
    return false
  }

  async #lead(lease: FencingLease, holders: readonly Holder[]): Promise<void> {
    const term: Term = new Term(this.#config, {
      region: this.#region,
      lease,
      self: this.#self,
      holders,
      signal: AbortSignal.any([lease.lost, this.#closing.signal]),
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
    const ends = new AbortController()
    const ended = follow(this.#config, {
      region: this.#region,
      primary,
      epoch,
      incarnation: this.#self.incarnation,
      applied: (root) => (this.#root = root),
      report: (reason) => this.#report(reason),
      signal: ends.signal,
    }).catch((error: unknown) => this.#close(errorOf(error)))
    this.#following = { primary, epoch, ends, ended }
  }

  async #unfollow(): Promise<void> {
    const following = this.#following
    this.#following = undefined
    following?.ends.abort()
    await following?.ended
  }
}

/** Returns true for a failure that may pass. Closing the memory would discard an image. */
function isPassing(code: unknown): boolean {
  if (code === 'ERR_RAM_MEMORY') return true
  return String(code).startsWith('ERR_LEASE_') && code !== 'ERR_LEASE_CLOSED'
}

/** Computes the image hash of what a region contains now. */
async function rootOf(region: Region): Promise<bigint> {
  const { buffer, byteOffset, length } = await region.hashPages()
  const hashes = new BigUint64Array(buffer, byteOffset, length / 8)
  return hashes.reduce((sum, hash) => BigInt.asUintN(64, sum + hash), 0n)
}
