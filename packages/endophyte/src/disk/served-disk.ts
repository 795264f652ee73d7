import type { AbortOptions, BlockVolume, Bytes, FencingEpoch } from '@mycelium/interface'
import { costOf, type DiskWrite } from '../core/disk-write.ts'

/**
 * What a guest may write in one epoch before it has to wait for the next, which then comes soon.
 * More: fewer waits. Less: less memory, and epochs that arrive sooner. What it has asked for when
 * it is stopped comes on top: to stop, QEMU waits until that is done.
 */
export const EPOCH_BYTES_MAX: number = 32 * 2 ** 20

type WriteOptions = Parameters<BlockVolume['write']>[2]
type ZeroOptions = Parameters<BlockVolume['writeZeroes']>[2]

export interface DiskListener {
  /** It reads back now. */
  written(offset: number, length: number): void
}

/** Whoever answers for the disk while a guest uses it. */
export interface DiskUser {
  /** Asked before each write. @returns what it has to wait for, to ask again then */
  admit(offset: number, length: number): Promise<void> | undefined
  /** The guest waits for an epoch, which should come soon. */
  full(): void
  /** What the guest says is held back until backups have what it wrote before. */
  isCovered(): boolean
  /** @returns whether the guest will go on elsewhere, and must not hear of this */
  failed(error: unknown): boolean
  /** A flush has failed that the guest takes for done. The guest must not go on here. */
  broken(error: unknown): void
}

/** The disk as the guest's QEMU sees it: keeps what is written between two captures. */
export class ServedDisk implements BlockVolume {
  readonly id: string
  readonly sizeBytes: number
  readonly blockBytes: number
  readonly writer: FencingEpoch
  readonly listeners: Set<DiskListener> = new Set()
  /** Captures need what is written. */
  isLogging = false
  /** Once it is off nothing can be captured: so a flush waits until what was written is. */
  isShuttingDown = false
  readonly #volume: BlockVolume
  readonly #underWay = new Set<Promise<void>>()
  readonly #user = Promise.withResolvers<DiskUser>()
  #current: DiskUser | undefined
  readonly #ended = Promise.withResolvers<never>()
  #writes: DiskWrite[] = []
  #bytes = 0
  #room = Promise.withResolvers<void>()
  #isStopping = false
  /** Requests that wait for the files. */
  #waiting = 0
  #stop = Promise.withResolvers<void>()
  /** See {@link unsettled}. */
  #flushing: Promise<void> | undefined

  constructor(volume: BlockVolume) {
    this.#volume = volume
    this.id = volume.id
    this.sizeBytes = volume.sizeBytes
    this.blockBytes = volume.blockBytes
    this.writer = volume.writer ?? 0n
    this.#user.promise.catch(() => {})
    this.#ended.promise.catch(() => {})
  }

  /** Until `user` resolves nobody may write, and who wants to waits. */
  use(user: Promise<DiskUser>): void {
    this.#user.resolve(
      user.then((current) => {
        this.#current = current
        return current
      }),
    )
    this.#addUnsettled(user)
  }

  /** Called before QEMU is asked to stop the guest. It then waits for all that is under way, and
   * flushes: nothing of that may wait for a capture. */
  stopping(): void {
    this.#isStopping = true
    this.#stop.resolve()
    this.#room.resolve()
  }

  /** QEMU has stopped the guest, or will not. */
  stopped(): void {
    this.#isStopping = false
    this.#stop = Promise.withResolvers()
    this.#room = Promise.withResolvers()
  }

  /** The guest stands still: everything since the last call, in order. */
  capture(): readonly DiskWrite[] {
    const writes = this.#writes
    this.#writes = []
    this.#bytes = 0
    this.#room.resolve()
    this.#room = Promise.withResolvers()
    return writes
  }

  /** Resolves when all writes that are under way now are done. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#underWay)
  }

  /**
   * Present while the guest could not boot from this disk with all that it takes for durable: a
   * flush was answered early, or the disk is not marked as used yet. Resolves when that is done.
   * If that fails, it rejects and stays.
   */
  get unsettled(): Promise<void> | undefined {
    return this.#flushing
  }

  /** A request of the guest waits for the files. */
  get isBusy(): boolean {
    return this.#waiting > 0 || this.#flushing !== undefined
  }

  /** QEMU is gone: what waits for its end fails. */
  end(reason: Error): void {
    this.#user.reject(reason)
    this.#ended.reject(reason)
  }

  async read(...args: Parameters<BlockVolume['read']>): Promise<void> {
    await this.#attempt(() => this.#volume.read(...args))
  }

  async write(
    offset: number,
    source: Bytes,
    { signal, ...rest }: WriteOptions = {},
  ): Promise<void> {
    // A copy: the array is the caller's again when this is done.
    const bytes = source instanceof Uint8Array ? source.slice() : Buffer.concat([...source])
    await this.#change({ offset, length: bytes.length, bytes }, signal, () =>
      this.#volume.write(offset, bytes, rest),
    )
  }

  async writeZeroes(
    offset: number,
    length: number,
    { signal, ...rest }: ZeroOptions = {},
  ): Promise<void> {
    await this.#change({ offset, length }, signal, () =>
      this.#volume.writeZeroes(offset, length, rest),
    )
  }

  /** To zeroes: what the guest reads afterwards must not depend on its host. */
  async discard(offset: number, length: number, options?: AbortOptions): Promise<void> {
    await this.writeZeroes(offset, length, options)
  }

  async flush(): Promise<void> {
    const user = await this.#user.promise
    if (this.isShuttingDown && this.#writes.length > 0 && !this.#isStopping) {
      user.full()
      await this.#room.promise
    }
    const flushed = this.#attempt(() => this.#volume.flush())
    if (!user.isCovered()) return await flushed
    // Output of the guest waits for `unsettled`. So nobody notices that this flush is not done when
    // the guest is stopped, and the pause is shorter.
    const isDone = await Promise.race([
      flushed.then(() => true),
      this.#stop.promise.then(() => false),
    ])
    // The last backup may have left meanwhile.
    if (isDone || !user.isCovered()) return await flushed
    flushed.catch((error: unknown) => user.broken(error))
    this.#addUnsettled(flushed)
  }

  /** What the guest writes next waits, so that this disk is always one as after a power failure. */
  #addUnsettled(work: Promise<unknown>): void {
    const flushing = Promise.all([this.#flushing, work]).then(() => {
      if (this.#flushing === flushing) this.#flushing = undefined
    })
    flushing.catch(() => {}) // the user of the disk is told
    this.#flushing = flushing
  }

  async extents(...args: Parameters<BlockVolume['extents']>): ReturnType<BlockVolume['extents']> {
    return await this.#volume.extents(...args)
  }

  async resize(): Promise<void> {
    await Promise.reject(new RangeError('the disk of a VM keeps its size'))
  }

  /** The volume is not its own. */
  async [Symbol.asyncDispose](): Promise<void> {}

  /** The volume does what overlaps in the order of the calls, which is that of what is kept. */
  async #change(
    write: DiskWrite,
    signal: AbortSignal | undefined,
    carryOut: () => Promise<void>,
  ): Promise<void> {
    const user = await this.#user.promise
    for (;;) {
      const obstacle =
        this.#flushing ?? this.#roomFor(user) ?? user.admit(write.offset, write.length)
      if (obstacle === undefined) break
      await this.#waitFor(obstacle)
    }
    // What is kept is written: it cannot be called back from here on.
    signal?.throwIfAborted()
    if (this.isLogging) {
      this.#writes.push(write)
      this.#bytes += costOf(write)
    }
    const done = this.#attempt(carryOut)
    this.#underWay.add(done)
    try {
      await done
    } finally {
      this.#underWay.delete(done)
      for (const listener of this.listeners) listener.written(write.offset, write.length)
    }
  }

  #roomFor(user: DiskUser): Promise<void> | undefined {
    if (!this.isLogging || this.#bytes < EPOCH_BYTES_MAX || this.#isStopping) return undefined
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

  async #attempt<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await this.#waitFor(work())
    } catch (error) {
      if (this.#current?.failed(error) === true) await this.#ended.promise
      throw error
    }
  }
}
