import type { FencingEpoch, MonotonicMs } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import type { RegionMarks } from '@mycelium/storage'
import {
  type DiskEnd,
  type DiskHistory,
  DiskMap,
  originOf,
  REGION_BYTES,
} from '@mycelium/storage/core'
import { type ByteAccess, createByteAccess, type SnapshotVolume } from '@mycelium/volume'
import { type DiskState, encodeDiskState } from '../core/disk/disk-state.ts'
import type { DiskWrite, SnapshotMark } from '../core/disk/disk-write.ts'
import type { DiskInit } from '../core/disk/disk-init.ts'
import {
  ALL_EPOCHS,
  type Lineage,
  RESYNC_LIMITS,
  type ResyncLimits,
  type ResyncOrigin,
  ResyncProgress,
  unionOf,
} from '../core/disk/resync.ts'
import { DiskError } from '../errors.ts'
import { diskPathsIn, restoreDiskTime } from './disk-files.ts'
import { DiskFiller } from './disk-filler.ts'
import { type DiskParts, openDiskParts, WRITER } from './disk-parts.ts'
import type { Journal, JournalNote } from './journal.ts'
import type { GuestVolume } from './served-disk.ts'
import { replaceSnapshot, withRoom } from './snapshot-room.ts'
import type { ReadableVolume } from './sparse-reader.ts'
import { WriteBack, type WriteBackDeps } from './write-back.ts'

/** This host's copy of a VM's disk: a raw image, its state, a journal and a dirty-region bitmap. */
export class DiskFolder {
  /** The image. That of a replica lacks the latest checkpoints until {@link drain} resolves. */
  readonly volume: SnapshotVolume
  /**
   * Of a used disk, the regions that may hold writes which the standbys lack. Of an incomplete one,
   * those in which its resync may have written.
   */
  readonly marks: RegionMarks
  /** The clock by which the speed of the files is measured. */
  readonly now: () => MonotonicMs
  readonly limits: ResyncLimits
  /** Takes the data of a resync, between {@link beginFilling} and {@link endFilling}. */
  readonly filler: DiskFiller
  /** Unaligned access, since earlier releases split writes inside blocks, also in journals. */
  readonly #bytes: ByteAccess
  readonly #parts: DiskParts
  readonly #journal: Journal
  #state: DiskState
  #hasStateFile: boolean
  #isMissing = false
  /** Defined while the disk is a replica. */
  #writeBack: WriteBack | undefined
  #lineage: Lineage = []
  /** Keeps a lineage from being stored while the disk changes its state. */
  readonly #serial = new Serial()

  private constructor(parts: DiskParts) {
    const { volume, journal, marks, state } = parts
    this.volume = volume
    this.#bytes = createByteAccess(volume)
    this.marks = marks
    this.#journal = journal
    this.#parts = parts
    this.now = parts.now
    this.limits = parts.limits ?? RESYNC_LIMITS
    this.filler = new DiskFiller({
      ...{ volume, marks, now: this.now, limits: this.limits },
      write: (writes) => this.write(writes),
      note: (note) => this.#note(note),
    })
    this.#state = state ?? { kind: 'incomplete' }
    this.#hasStateFile = state !== undefined
  }

  /** Opens and recovers the disk. Rejects like `openFileVolume`, or with `ERR_ENDOPHYTE_DISK`. */
  static async open(init: DiskInit): Promise<DiskFolder> {
    await using stack = new AsyncDisposableStack()
    const { parts, hasMarks, writtenAt } = await openDiskParts(init, stack)
    const opened = await DiskFolder.recover(parts)
    if (parts.state?.kind === 'used' && !hasMarks) await opened.markAll()
    if (writtenAt !== undefined) await restoreDiskTime(diskPathsIn(init.folder), writtenAt)
    stack.move()
    return opened
  }

  /** Like {@link open}, for files that are open. It owns them once it resolves. */
  static async recover(parts: DiskParts): Promise<DiskFolder> {
    const { state, journal } = parts
    const disk = new DiskFolder(parts)
    if (state === undefined) await journal.clear() // It is about other files.
    else if (state.kind === 'replica') {
      disk.#writeBack = await WriteBack.recover(disk.#writeBackDeps, state)
    } else {
      const { sizeBytes } = parts.volume
      const note = await journal.recoverNote(
        state.kind === 'used' ? 'lineage' : 'origin',
        sizeBytes,
      )
      if (note?.type === 'lineage') disk.#lineage = note.lineage
      else if (note?.origin) disk.filler.progress = new ResyncProgress(note.origin, sizeBytes)
    }
    return disk
  }

  get state(): DiskState {
    return this.#state
  }

  /** The write history of a replica. Undefined for a disk in any other state. */
  get history(): DiskHistory | undefined {
    return this.#writeBack?.history
  }

  /** The lineage of a used disk. It is empty in any other state, or if it is unknown. */
  get lineage(): Lineage {
    return this.#lineage
  }

  /** True if a replica could not store a checkpoint that it had accepted. */
  get hasFailed(): boolean {
    return this.#writeBack?.hasFailed === true
  }

  /**
   * Returns true if the files were removed or replaced since they were opened. The disk then still
   * works, but its content is lost when it is closed.
   */
  async isMissing(): Promise<boolean> {
    try {
      if (await this.#parts.areGone(this.#hasStateFile)) this.#isMissing = true
    } catch {
      // A failing disk is reported by the next write.
    }
    return this.#isMissing
  }

  /** See {@link DiskParts.backdate}. */
  async backdate(at: MonotonicMs): Promise<void> {
    await this.#parts.backdate?.(at)
  }

  /** Durably marks every region as possibly different from the other copies. */
  async markAll(): Promise<void> {
    await this.marks.change(() => DiskMap.full(this.volume.sizeBytes, REGION_BYTES))
  }

  get #writeBackDeps(): WriteBackDeps {
    return {
      ...this.#parts,
      bytes: this.#bytes,
      store: (state) => this.#setState(state),
      takeSnapshot: (name) => replaceSnapshot(this.volume, name),
      withRoom: (write) => withRoom(this.volume, write),
    }
  }

  /**
   * Describes this copy to an active host that is about to resync it.
   *
   * @param ends - the last checkpoint of each lease that the active host knows
   */
  origin(ends: readonly DiskEnd[]): ResyncOrigin | undefined {
    const state = this.#state
    if (state.kind === 'incomplete') return this.filler.progress?.originFor(ends, this.marks.map)
    if (state.kind === 'replica') return originOf(this.history, ends)
    const isOwn = ({ fencing }: Pick<DiskEnd, 'fencing'>): boolean => fencing === state.fencing
    // The marks do not reach back to a copy that had fallen behind.
    const [own, end] = [this.#lineage.findLast(isOwn), ends.find(isOwn)]
    if (own && end && end.epoch < own.from) return undefined
    return { fencing: state.fencing, epoch: ALL_EPOCHS, later: this.marks.map }
  }

  /** Reads the disk. A replica has all checkpoints that were committed, stored or not. */
  async read(offset: number, bytes: Uint8Array): Promise<void> {
    await (this.#writeBack ?? this.#bytes).read(offset, bytes)
  }

  /** Resolves when the volume has all checkpoints that were committed, and they are durable. */
  async drain(): Promise<void> {
    await this.#writeBack?.drain()
  }

  /**
   * Returns the disk for a guest. It can be read at once after a takeover, while the last
   * checkpoints are still being stored. Write to it only after {@link use}.
   */
  forGuest(): GuestVolume {
    const { volume } = this
    return {
      id: volume.id,
      sizeBytes: volume.sizeBytes,
      blockBytes: volume.blockBytes,
      writer: WRITER.epoch,
      read: (offset, bytes, options) => (this.#writeBack ?? volume).read(offset, bytes, options),
      extents: (...given) => this.drain().then(() => volume.extents(...given)),
      write: (...given) => volume.write(...given),
      writeZeroes: (...given) => volume.writeZeroes(...given),
      flush: (options) => volume.flush(options),
    }
  }

  /** Returns the disk as {@link read} finds it, without waiting for any checkpoint to be stored. */
  forComparison(): ReadableVolume {
    return {
      sizeBytes: this.volume.sizeBytes,
      read: (offset, bytes) => this.read(offset, bytes),
      extents: (offset, length) => (this.#writeBack ?? this.volume).extents(offset, length),
    }
  }

  /** Applies the writes in order. */
  async write(writes: readonly DiskWrite[]): Promise<void> {
    for (const { offset, length, bytes } of writes) {
      if (bytes) await this.#bytes.write(offset, bytes)
      else await this.#bytes.writeZeroes(offset, length)
    }
  }

  /** Durably replaces the lineage. Returns false if the disk is no longer used under its lease. */
  async storeLineage(lineage: Lineage): Promise<boolean> {
    return await this.#serial.run(async () => {
      const state = this.#state
      if (state.kind !== 'used' || state.fencing !== lineage.at(-1)?.fencing) return false
      await this.#note({ type: 'lineage', lineage })
      this.#lineage = lineage
      return true
    })
  }

  async #note(note: JournalNote): Promise<void> {
    await withRoom(this.volume, () => this.#journal.note(note))
  }

  /**
   * Writes a checkpoint to a replica atomically. It and all earlier ones are durable when this
   * resolves, unless it `isUnflushed`. Then this waits only while the disk is too far behind. The
   * data of the writes must not change afterwards. Calls must not overlap.
   */
  async commit(
    epoch: number,
    writes: readonly DiskWrite[],
    snapshots: readonly SnapshotMark[] = [],
    isUnflushed = false,
  ): Promise<void> {
    if (this.#writeBack === undefined) throw new DiskError('the disk is no replica')
    await this.#writeBack.commit(epoch, writes, snapshots, isUnflushed)
  }

  /**
   * Durably marks the disk as inconsistent for a resync. Rejects if it lacks a checkpoint that its
   * {@link origin} has named. The next resync then compares all of it.
   *
   * @param start - the disk's state from now on. Without it, the disk may get any content.
   */
  async beginFilling(start?: ResyncOrigin): Promise<void> {
    await this.#serial.run(async () => {
      try {
        await (start ? this.#writeBack?.shorten() : this.drain())
      } catch (error) {
        await this.#forget()
        throw error
      }
      if (start === undefined) return await this.#forget()
      this.#writeBack = this.filler.progress = undefined
      await this.filler.store(start)
      if (this.#state.kind !== 'incomplete' || !this.#hasStateFile) await this.markIncomplete()
      const { sizeBytes } = this.volume
      await this.marks.change(() => unionOf(sizeBytes, start.later))
      this.filler.progress = new ResyncProgress(start, sizeBytes)
    })
  }

  /** Durably makes the disk incomplete, with unknown content. */
  async #forget(): Promise<void> {
    this.#writeBack = this.filler.progress = undefined
    // A replica needs its journal for as long as the state calls it one.
    if (this.#state.kind === 'replica') await this.markIncomplete()
    await this.#journal.clear()
    if (this.#state.kind === 'used') await this.markIncomplete()
  }

  /** Stores that the disk is incomplete. A blank one without this state counts as missing. */
  async markIncomplete(): Promise<void> {
    await this.#setState({ kind: 'incomplete' })
  }

  /** Flushes, and durably marks the disk as a replica at the end of this checkpoint. */
  async endFilling(fencing: FencingEpoch, epoch: number): Promise<void> {
    await this.#serial.run(async () => {
      await this.volume.flush()
      // The recovery of a replica discards notes, so the progress can stay until the state is safe.
      const hasNotes = this.filler.progress !== undefined
      if (!hasNotes) await this.#journal.clear()
      await this.#beginHistory(fencing, epoch)
      const { sizeBytes } = this.volume
      await Promise.all([
        hasNotes && this.#journal.clear(),
        this.marks.map.count > 0 && this.marks.change(() => unionOf(sizeBytes)),
      ])
    })
  }

  /** Durably marks a replica as the start of a later lease. A crash leaves a valid replica. */
  async rebase(fencing: FencingEpoch): Promise<void> {
    // The journal's checkpoints have the numbers of the former lease.
    await this.#writeBack?.shorten()
    await this.#beginHistory(fencing, 0)
  }

  async #beginHistory(fencing: FencingEpoch, epoch: number): Promise<void> {
    const state = { kind: 'replica', fencing, epoch } as const
    await this.#setState(state)
    this.#writeBack = new WriteBack(this.#writeBackDeps, state)
  }

  /** Durably marks the disk as written by a local guest under this lease. */
  async use(fencing: FencingEpoch): Promise<void> {
    await this.drain()
    this.#writeBack = undefined
    await this.volume.flush()
    await this.#setState({ kind: 'used', fencing })
    if (this.#lineage.length === 0) await this.#journal.clear()
  }

  /** Like {@link use}, for content without a history. The next resync compares all of it. */
  async adopt(fencing: FencingEpoch): Promise<void> {
    await this.markAll()
    this.#lineage = []
    await this.use(fencing)
  }

  async #setState(state: DiskState): Promise<void> {
    // If the files were replaced, the state file would describe the wrong ones.
    if (!(await this.isMissing()))
      await withRoom(this.volume, () => this.#parts.writeState(encodeDiskState(state)))
    this.#hasStateFile = true
    this.#state = state
    if (state.kind !== 'used') this.#lineage = []
    if (state.kind !== 'incomplete') this.filler.progress = undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writeBack?.close()
    await this.#journal.close()
    await this.marks.close()
    await this.volume[Symbol.asyncDispose]()
  }
}
