import type { AbortOptions, BlockVolume, Bytes, FencingEpoch } from '@mycelium/interface'
import { digestBlocks, PAGE_BYTES } from '@mycelium/ram'
import { costOf, type DiskWrite, type SnapshotMark } from '../core/disk/disk-write.ts'
import { GuestFlushes } from '../core/disk/guest-flushes.ts'
import type { DiskRead } from '../core/disk/known-blocks.ts'
import { BACKLOG_MS } from '../core/disk/write-back.ts'
import { DiskRequests, type RequestKind } from './disk-requests.ts'
import type { ReadableVolume } from './sparse-reader.ts'

/**
 * How much a guest may write in one checkpoint before it must wait for the next, which is then
 * taken early. Higher values mean fewer waits. Lower values save memory and deliver checkpoints
 * sooner. Requests pending at the pause come on top, because QEMU drains them to stop.
 */
export const EPOCH_BYTES_MAX: number = 32 * 2 ** 20

/** The most reads of one checkpoint that are recorded. Pages from later ones are sent in full. */
const READS_MAX = 16_384

type WriteOptions = Parameters<BlockVolume['write']>[2]
type ZeroOptions = Parameters<BlockVolume['writeZeroes']>[2]

/** The part of a volume that is served. */
export type GuestVolume = Omit<BlockVolume, 'discard' | 'resize' | keyof AsyncDisposable>

/** A flush of the volume that is in flight. */
interface Sync {
  /** The number of ended writes that it covers. */
  readonly writes: number
  readonly startedAt: number
  readonly done: Promise<void>
}

export interface DiskListener {
  /** Called once the write is visible to reads. */
  written(offset: number, length: number): void
}

/** The limits on the guest's requests in one checkpoint. */
export interface DiskBudget {
  /** Returns false if such a request must wait for the next checkpoint. */
  hasRoom(kind: 'reads' | 'writes'): boolean
  add(kind: 'reads' | 'writes', bytes: number): void
}

/** The active host's policy for the disk while a guest uses it. */
export interface DiskUser {
  /** Called before each write. If it returns a promise, the write waits and then asks again. */
  admit(offset: number, length: number): Promise<void> | undefined
  readonly budget?: DiskBudget | undefined
  /** Called when the guest is blocked until the next checkpoint. */
  full(): void
  /** Returns true if output is buffered until the standbys have the preceding writes. */
  isCovered(): boolean
  /** Called on an I/O error. Returns true if a standby takes over, so the error stays hidden. */
  failed(error: unknown): boolean
  /** Called when a flush fails that was already acknowledged. The guest must then stop here. */
  broken(error: unknown): void
}

/** The disk that is served to QEMU. It records the writes between two captures. */
export class ServedDisk implements BlockVolume {
  readonly id: string
  readonly sizeBytes: number
  readonly blockBytes: number
  readonly writer: FencingEpoch
  readonly listeners: Set<DiskListener> = new Set()
  /** The requests that wait for the files. */
  readonly requests: DiskRequests
  /** True while writes are recorded for captures. */
  isLogging = false
  /** True while reads are recorded too, with the digests of their blocks. */
  isDigesting = false
  /** The bytes of data that the guest has written. */
  writtenBytes = 0
  readonly #volume: GuestVolume
  readonly #now: () => number
  readonly #underWay = new Set<Promise<void>>()
  readonly #user = Promise.withResolvers<DiskUser>()
  #current: DiskUser | undefined
  readonly #ended = Promise.withResolvers<never>()
  #writes: DiskWrite[] = []
  #reads: DiskRead[] = []
  #snapshots: SnapshotMark[] = []
  /** Defined while writes must wait for a snapshot. It never rejects. */
  #snapshotting: Promise<void> | undefined
  #bytes = 0
  #room = Promise.withResolvers<void>()
  #isStopping = false
  #isPausedByOther = false
  /** The number of requests that wait for the files. */
  #waiting = 0
  #stop = Promise.withResolvers<void>()
  /** The number of writes that have ended, and how many of them a flush has covered. */
  #endedWrites = 0
  #flushedWrites: number | undefined
  #sync: Sync | undefined
  readonly #flushes = new GuestFlushes()
  /** True if a flush in this pause was acknowledged without a sync, since it may be QEMU's own. */
  #isSyncOwed = false
  /** See {@link unsettled}. */
  #flushing: Promise<void> | undefined

  constructor(volume: GuestVolume, now: () => number = () => performance.now()) {
    this.#now = now
    this.requests = new DiskRequests(now)
    this.#volume = volume
    this.id = volume.id
    this.sizeBytes = volume.sizeBytes
    this.blockBytes = volume.blockBytes
    this.writer = volume.writer ?? 0n
    this.#user.promise.catch(() => {})
    this.#ended.promise.catch(() => {})
  }

  /** Sets the disk's policy. Writes wait until `user` resolves. */
  use(user: Promise<DiskUser>): void {
    this.#user.resolve(
      user.then((current) => {
        this.#current = current
        return current
      }),
    )
    this.#addUnsettled(user)
  }

  /**
   * Call this before QEMU is asked to pause the guest. QEMU then drains pending requests and
   * flushes, so none of these may wait for a capture.
   *
   * @param ownFlushes - how often QEMU itself flushes in this pause, if that is known
   */
  stopping(ownFlushes = 0): void {
    this.#flushes.beginPause(ownFlushes)
    this.#isStopping = true
    this.#stop.resolve()
    this.#room.resolve()
  }

  /**
   * Reports whether something else has paused the guest. QEMU then waits for all pending requests
   * too, but no capture follows.
   */
  pausedByOther(isPaused: boolean): void {
    this.#isPausedByOther = isPaused
    this.#room.resolve()
    this.#room = Promise.withResolvers()
  }

  /** Call this when QEMU has paused the guest, or has failed to. */
  stopped(isComplete = true): void {
    this.#flushes.endPause(isComplete)
    if (this.#isSyncOwed) this.#syncAfterPause()
    this.#isStopping = false
    this.#stop = Promise.withResolvers()
    this.#room = Promise.withResolvers()
  }

  /**
   * Nothing waits for a sync that only QEMU has asked for, unless the disk falls behind. It still
   * runs, because all output would wait if a later flush of the guest found seconds of work.
   */
  #syncAfterPause(): void {
    const { writes = this.#endedWrites, startedAt = 0 } = this.#sync ?? {}
    const isBehind = writes < this.#endedWrites && this.#now() - startedAt > BACKLOG_MS
    if (this.#flushes.isFound || isBehind) return this.#settle()
    this.#isSyncOwed = false
    // An error recurs in the next flush.
    if (this.#sync === undefined) this.#syncVolume().catch(() => {})
  }

  /**
   * Returns true if the guest may have flushed since the last call. All writes so far are then
   * durable here once {@link unsettled} resolves. The guest must be paused.
   *
   * @param isForced - counts as a flush
   */
  captureFlush(isForced = false): boolean {
    const isFlushed = this.#flushes.take() || isForced
    if (isFlushed) this.#settle()
    return isFlushed
  }

  /** Returns the writes since the last call, in order. The guest must be paused. */
  capture(): readonly DiskWrite[] {
    const writes = this.#writes
    this.#writes = []
    this.#bytes = 0
    this.#room.resolve()
    this.#room = Promise.withResolvers()
    return writes
  }

  /** The first writes of the next capture: those so far, up to its first snapshot. */
  get recorded(): readonly DiskWrite[] {
    return this.#writes.slice(0, this.#snapshots[0]?.writeCount)
  }

  /** Returns the reads since the last call. The guest must be paused. */
  captureReads(): readonly DiskRead[] {
    const reads = this.#reads
    this.#reads = []
    return reads
  }

  /** Returns the places of the snapshots among the writes that {@link capture} returns next. */
  captureSnapshots(): readonly SnapshotMark[] {
    return this.#snapshots.splice(0)
  }

  /** Runs `take` between two writes, and records that place for the next capture. */
  async betweenWrites<Result>(name: string, take: () => Promise<Result>): Promise<Result> {
    const user = await this.#user.promise
    // This shortens the flush for which the guest's writes wait.
    await this.#attempt(() => this.#volume.flush())
    while (this.#snapshotting) await this.#snapshotting
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#snapshotting = promise
    try {
      await this.idle()
      const result = await take()
      if (!this.isLogging) return result
      this.#flushes.found()
      this.#snapshots.push({ name, writeCount: this.#writes.length })
      user.full()
      return result
    } finally {
      this.#snapshotting = undefined
      resolve()
    }
  }

  /** Resolves when all writes that are now in flight have finished. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#underWay)
  }

  /**
   * Defined while the disk may lack data that the guest considers durable: a flush was acknowledged
   * early, or the disk is not yet marked as used. Resolves when that work is done. If it fails, the
   * promise rejects and stays in place.
   */
  get unsettled(): Promise<void> | undefined {
    // Output is about to leave, and cannot wait for the end of the pause to tell who has flushed.
    if (this.#isSyncOwed) this.#settle()
    return this.#flushing
  }

  /** True while a request of the guest waits for the files. */
  get isBusy(): boolean {
    return this.#waiting > 0 || this.#flushing !== undefined
  }

  /** Fails the requests that were left waiting for QEMU to exit. */
  end(reason: Error): void {
    this.#user.reject(reason)
    this.#ended.reject(reason)
  }

  /** The disk for a resync, whose reads are neither delayed nor recorded. */
  get aside(): ReadableVolume {
    return {
      sizeBytes: this.sizeBytes,
      read: (...args) => this.#attempt(() => this.#volume.read(...args), 'read'),
      extents: (...args) => this.extents(...args),
    }
  }

  async read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void> {
    const user = this.#current
    for (let room; user && (room = this.#roomFor(user, 'reads'));) await this.#waitFor(room)
    user?.budget?.add('reads', target.length)
    // A read that outlasts its checkpoint may have missed a write of that checkpoint.
    const reads = this.#reads
    await this.#attempt(() => this.#volume.read(offset, target, options), 'read')
    const isRecorded = this.isDigesting && reads === this.#reads && reads.length < READS_MAX
    if (!isRecorded || offset % PAGE_BYTES > 0) return
    reads.push({ offset, length: target.length, digests: digestBlocks(target) })
  }

  async write(
    offset: number,
    source: Bytes,
    { signal, ...rest }: WriteOptions = {},
  ): Promise<void> {
    // Copy the data, because the caller may reuse its array afterwards.
    const bytes = source instanceof Uint8Array ? new Uint8Array(source) : Buffer.concat([...source])
    await this.#change({ offset, length: bytes.length, bytes }, { signal, ...rest }, () =>
      this.#volume.write(offset, bytes, rest),
    )
    this.writtenBytes += bytes.length
  }

  async writeZeroes(
    offset: number,
    length: number,
    { signal, ...rest }: ZeroOptions = {},
  ): Promise<void> {
    await this.#change({ offset, length }, { signal, ...rest }, () =>
      this.#volume.writeZeroes(offset, length, rest),
    )
  }

  /** Writes zeroes, because what the guest reads afterwards must not depend on its host. */
  async discard(offset: number, length: number, options?: AbortOptions): Promise<void> {
    await this.writeZeroes(offset, length, options)
  }

  async flush(): Promise<void> {
    this.#flushes.requested()
    const user = await this.#user.promise
    // QEMU flushes twice in each pause, whether or not it has written.
    if (this.#endedWrites === this.#flushedWrites) return
    if (this.#isStopping && user.isCovered()) {
      this.#isSyncOwed = true
      return
    }
    const flushed = this.#syncVolume()
    if (!user.isCovered()) return await flushed
    // If the guest is being paused, acknowledge early to shorten the pause. No client can notice,
    // because output waits for `unsettled`.
    const isDone = await Promise.race([
      flushed.then(() => true),
      this.#stop.promise.then(() => false),
    ])
    // The last standby may have left in the meantime.
    if (isDone || !user.isCovered()) return await flushed
    this.#settle(flushed)
  }

  /** Makes the writes that have ended durable. */
  #syncVolume(): Promise<void> {
    const writes = this.#endedWrites
    if (this.#sync?.writes === writes) return this.#sync.done
    const done = this.#attempt(async () => {
      await this.#volume.flush()
      this.#flushedWrites = Math.max(writes, this.#flushedWrites ?? 0)
    }).finally(() => {
      if (this.#sync?.done === done) this.#sync = undefined
    })
    this.#sync = { writes, startedAt: this.#now(), done }
    return done
  }

  /** Makes output and later writes wait for a sync that the guest has not waited for. */
  #settle(begun?: Promise<void>): void {
    const user = this.#current
    if (begun === undefined) this.#isSyncOwed = false
    if (user === undefined || this.#endedWrites === this.#flushedWrites) return
    const flushed = begun ?? this.#syncVolume()
    flushed.catch((error: unknown) => user.broken(error))
    this.#addUnsettled(flushed)
  }

  /** Blocks later writes until `work` is done, so that the disk stays crash-consistent. */
  #addUnsettled(work: Promise<unknown>): void {
    const flushing = Promise.all([this.#flushing, work]).then(() => {
      if (this.#flushing === flushing) this.#flushing = undefined
    })
    flushing.catch(() => {}) // reported through the `DiskUser`
    this.#flushing = flushing
  }

  async extents(...args: Parameters<BlockVolume['extents']>): ReturnType<BlockVolume['extents']> {
    return await this.#volume.extents(...args)
  }

  async resize(): Promise<void> {
    await Promise.reject(new RangeError('the disk of a VM keeps its size'))
  }

  /** Does nothing, because the volume belongs to the caller. */
  async [Symbol.asyncDispose](): Promise<void> {}

  /**
   * Records and executes a write. The volume applies overlapping writes in call order, which is
   * also the recorded order.
   */
  async #change(
    write: DiskWrite,
    { signal, fua }: { readonly signal: AbortSignal | undefined; readonly fua?: boolean },
    execute: () => Promise<void>,
  ): Promise<void> {
    const user = await this.#user.promise
    for (;;) {
      // QEMU's own flushes come last in a pause, so this write may rely on one of the guest.
      if (this.#isSyncOwed) this.#settle()
      const obstacle =
        this.#flushing ??
        this.#snapshotting ??
        this.#roomFor(user, 'writes') ??
        user.admit(write.offset, write.length)
      if (obstacle === undefined) break
      await this.#waitFor(obstacle)
    }
    // A recorded write must be executed, so this is the last chance to abort.
    signal?.throwIfAborted()
    if (fua === true) this.#flushes.found()
    if (this.isLogging) {
      this.#writes.push(write)
      this.#bytes += costOf(write)
      user.budget?.add('writes', costOf(write))
    }
    const done = this.#attempt(execute)
    this.#underWay.add(done)
    try {
      await done
    } finally {
      this.#endedWrites++
      this.#underWay.delete(done)
      for (const listener of this.listeners) listener.written(write.offset, write.length)
    }
  }

  #roomFor(user: DiskUser, kind: 'reads' | 'writes'): Promise<void> | undefined {
    if (!this.isLogging || this.#isStopping || this.#isPausedByOther) return undefined
    const isFull = kind === 'writes' && this.#bytes >= EPOCH_BYTES_MAX
    if (!isFull && user.budget?.hasRoom(kind) !== false) return undefined
    user.full()
    return this.#room.promise
  }

  async #waitFor<T>(work: Promise<T>): Promise<T> {
    this.#waiting++
    try {
      return await work
    } finally {
      this.#waiting--
    }
  }

  async #attempt<T>(work: () => Promise<T>, kind: RequestKind = 'change'): Promise<T> {
    try {
      return await this.#waitFor(this.requests.track(kind, work()))
    } catch (error) {
      if (this.#current?.failed(error) === true) await this.#ended.promise
      throw error
    }
  }
}
