import { setImmediate as nextTurn } from 'node:timers/promises'
import type { AbortOptions, BlockVolume, FencingEpoch, MonotonicMs } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { DiskHistory } from '@mycelium/storage/core'
import type { ByteAccess } from '@mycelium/volume'
import type { DiskState } from '../core/disk/disk-state.ts'
import type { DiskWrite, SnapshotMark } from '../core/disk/disk-write.ts'
import {
  replay,
  WriteBackCore,
  type WriteBackLimits,
  type WriteBackStep,
} from '../core/disk/write-back.ts'
import { type DiskRange, WriteMap } from '../core/disk/write-map.ts'
import { DiskError } from '../errors.ts'
import type { Journal } from './journal.ts'

/** How many writes go to the volume at once. They share the syncs that the volume needs. */
const WRITES_AT_ONCE = 64

/** How much later than its content a file may be dated. The age of a copy comes from that date. */
const LATE_MS_MAX = 1_000

type ReplicaState = Extract<DiskState, { kind: 'replica' }>

export interface WriteBackDeps {
  readonly volume: Pick<BlockVolume, 'sizeBytes' | 'flush'>
  readonly bytes: ByteAccess
  readonly journal: Pick<Journal, 'bytes' | 'recover' | 'append' | 'clear'>
  /** Durably replaces the state file. */
  store(state: DiskState): Promise<void>
  takeSnapshot(name: string): Promise<void>
  /** Runs a write to the journal, and repeats it if it can make room on a full disk. */
  withRoom(write: () => Promise<void>): Promise<void>
  /** See `DiskParts.backdate`. */
  backdate?(at: MonotonicMs): Promise<void>
  now(): MonotonicMs
  readonly limits?: WriteBackLimits
}

/**
 * Stores the checkpoints of a replica under one lease, in the background. This is the I/O shell
 * around {@link WriteBackCore}. After an error it stores nothing more, and its files still recover
 * to a checkpoint.
 */
export class WriteBack {
  /** The writes of all checkpoints that were accepted, stored or not. */
  readonly history: DiskHistory
  readonly #deps: WriteBackDeps
  readonly #fencing: FencingEpoch
  readonly #core: WriteBackCore
  #isRunning = false
  /** When the last checkpoint arrived. */
  #arrivedAt: MonotonicMs
  /** When the one before it arrived. The last may have been delayed, but was taken after that. */
  #contentAt: MonotonicMs = Infinity
  /** True if the files may have been written since they were last dated. */
  #isTouched = false
  #failure: Error | undefined
  #changed = Promise.withResolvers<void>()

  /** Without a history, the journal must be empty. */
  constructor(deps: WriteBackDeps, { fencing, ...stored }: ReplicaState, history?: DiskHistory) {
    this.#deps = deps
    this.#fencing = fencing
    this.#arrivedAt = deps.now()
    this.history = history ?? new DiskHistory(fencing, deps.volume.sizeBytes, stored.epoch)
    this.#core = new WriteBackCore(stored, this.history.epoch, deps.limits)
  }

  /** Brings the image to the journal's last checkpoint. */
  static async recover(deps: WriteBackDeps, state: ReplicaState): Promise<WriteBack> {
    const { sizeBytes } = deps.volume
    const history = new DiskHistory(state.fencing, sizeBytes, state.epoch)
    const lacking = new WriteMap()
    for await (const entry of deps.journal.recover(sizeBytes)) {
      replay(lacking, entry)
      if (entry.type === 'commit') history.record(entry.epoch, [...entry.writes, ...entry.direct])
    }
    const recovered = new WriteBack(deps, state, history)
    await recovered.#write(lacking.writes)
    return recovered
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined
  }

  /** See `DiskFolder.commit`. */
  async commit(
    epoch: number,
    writes: readonly DiskWrite[],
    snapshots: readonly SnapshotMark[],
    isUnflushed: boolean,
  ): Promise<void> {
    const core = this.#core
    if (this.#failure) throw this.#failure
    this.#contentAt = this.#arrivedAt
    this.#arrivedAt = this.#deps.now()
    this.history.record(epoch, writes)
    if (snapshots.length > 0)
      return await this.#alone(() => core.planSnapshots(epoch, writes, snapshots))
    core.add(epoch, writes)
    if (!this.#isRunning) void this.#run(() => this.#storeQueue())
    await this.#until(() => core.mayAcknowledge(isUnflushed))
  }

  /** Reads the disk as of the last checkpoint that was accepted. */
  async read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void> {
    // These writes may reach the image, and be forgotten, just after it was read.
    const pending = this.#core.pendingIn({ offset, length: target.length })
    await this.#deps.bytes.read(offset, target, options)
    for (const { offset: at, length, bytes } of pending) {
      if (bytes) target.set(bytes, at - offset)
      else target.fill(0, at - offset, at - offset + length)
    }
  }

  /** Returns the extents that {@link read} finds. A range with pending writes counts as data. */
  async extents(offset: number, length: number): ReturnType<ByteAccess['extents']> {
    const isPending = this.#core.pendingIn({ offset, length }).length > 0
    return isPending ? [{ length, kind: 'data' }] : await this.#deps.bytes.extents(offset, length)
  }

  /** Resolves when the image has all accepted checkpoints, and they survive a power failure. */
  async drain(): Promise<void> {
    await this.#until(() => !this.#isRunning)
  }

  /** Drains, and empties the journal. */
  async shorten(): Promise<void> {
    await this.#alone(() => this.#core.shorten())
  }

  /** Drains, and leaves files that older versions can open. Never rejects. */
  async close(): Promise<void> {
    await this.#alone(() => this.#core.unmark()).catch(() => {})
    this.#failure ??= new DiskError('the disk is closed')
  }

  /** Drains, and then performs the steps that `plan` returns. */
  async #alone(plan: () => readonly WriteBackStep[]): Promise<void> {
    do await this.drain()
    while (this.#isRunning)
    await this.#run(() => this.#perform(plan()))
    if (this.#failure) throw this.#failure
  }

  /** Runs `work`, and then stores the checkpoints that came meanwhile. Never rejects. */
  async #run(work: () => Promise<void>): Promise<void> {
    this.#isRunning = true
    try {
      await work()
      do {
        while (this.#core.hasQueue) await this.#storeQueue()
        // A write that has hung would make old content look new.
        const isLate = this.#isTouched && this.#deps.now() - this.#contentAt > LATE_MS_MAX
        this.#isTouched = false
        if (isLate) await this.#deps.backdate?.(this.#contentAt)
      } while (this.#core.hasQueue)
    } catch (error) {
      this.#failure = errorOf(error)
    }
    this.#isRunning = false
    this.#notify()
  }

  async #storeQueue(): Promise<void> {
    const [core, { journal, now }] = [this.#core, this.#deps]
    if (core.hasQueue) {
      await nextTurn() // An acknowledgement that is due goes first.
      const startedAt = now()
      const zeroes = await this.#findZeroes(core.begin())
      await this.#perform(core.plan(zeroes, startedAt))
      core.end(now() - startedAt)
      this.#notify()
    }
    await this.#perform(core.tidy(journal.bytes, now()))
  }

  async #findZeroes(ranges: readonly DiskRange[]): Promise<readonly DiskRange[]> {
    const { bytes, volume } = this.#deps
    const zeroes: DiskRange[] = []
    for (const range of ranges) {
      const end = Math.min(range.offset + range.length, volume.sizeBytes)
      for (let { offset } = range; offset < end;) {
        for (const { length, kind } of await bytes.extents(offset, end - offset)) {
          if (kind !== 'data') zeroes.push({ offset, length })
          offset += length
        }
      }
    }
    return zeroes
  }

  async #perform(steps: readonly WriteBackStep[]): Promise<void> {
    for (const step of steps) await this.#step(step)
  }

  async #step(step: WriteBackStep): Promise<void> {
    const deps = this.#deps
    this.#isTouched = true
    switch (step.type) {
      case 'append':
        return await deps.withRoom(() => deps.journal.append(step.entry))
      case 'lighten':
        this.#core.lighten(step.bytes)
        return this.#notify()
      case 'committed':
        this.#core.committed()
        this.#notify()
        return await nextTurn()
      case 'write':
        return await this.#write(step.writes)
      case 'sync':
        return await deps.volume.flush()
      case 'snapshot':
        // A host without this one is still a valid standby, and a failing disk shows in a write.
        return await deps.takeSnapshot(step.name).catch(() => {})
      case 'store':
        return await deps.store({ ...step.state, kind: 'replica', fencing: this.#fencing })
      case 'clear':
        return await deps.journal.clear()
    }
  }

  async #write(writes: readonly DiskWrite[]): Promise<void> {
    const image = this.#deps.bytes
    for (let at = 0; at < writes.length; at += WRITES_AT_ONCE) {
      const group = writes
        .slice(at, at + WRITES_AT_ONCE)
        .map(({ offset, length, bytes }) =>
          bytes ? image.write(offset, bytes) : image.writeZeroes(offset, length),
        )
      // No write may still be in flight when a resync follows an error.
      await Promise.allSettled(group)
      await Promise.all(group)
    }
  }

  async #until(isDone: () => boolean): Promise<void> {
    while (this.#failure === undefined && !isDone()) await this.#changed.promise
    if (this.#failure) throw this.#failure
  }

  #notify(): void {
    this.#changed.resolve()
    this.#changed = Promise.withResolvers()
  }
}
