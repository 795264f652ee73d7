import { rm } from 'node:fs/promises'
import { diskRefusalOf, openPrivateFolder, removeFile, replaceFile } from '@mycelium/disk'
import type { FencingEpoch } from '@mycelium/interface'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import {
  type ByteAccess,
  createByteAccess,
  openSnapshotVolume,
  type SnapshotVolume,
  VolumeLockedError,
} from '@mycelium/volume'
import { RegionMarks } from '@mycelium/storage'
import {
  DISK_BYTES_MAX,
  type DiskEnd,
  DiskHistory,
  DiskMap,
  type DiskOrigin,
  originOf,
  REGION_BYTES,
} from '@mycelium/storage/core'
import type { DiskInit } from '../core/qemu-command.ts'
import { type DiskState, encodeDiskState } from '../core/disk-state.ts'
import { costOf, type DiskWrite, type SnapshotMark } from '../core/disk-write.ts'
import { DiskError } from '../errors.ts'
import {
  type DiskPaths,
  diskPathsIn,
  hasContent,
  identifyFiles,
  readStateFile,
  statIfThere,
} from './disk-files.ts'
import { Journal } from './journal.ts'

/**
 * The journal size at which the disk is flushed and the journal is cleared. A larger journal takes
 * more space and longer to recover. A smaller one delays checkpoints more often.
 */
const JOURNAL_BYTES_MAX: number = 64 * 2 ** 20

/** A constant writer epoch. Only one process opens the directory, and the VM's lease fences it. */
const WRITER = { epoch: 1n }

/** The checkpoint number that stands for all checkpoints of a lease. */
export const ALL_EPOCHS: number = Number.MAX_SAFE_INTEGER

interface Parts {
  readonly volume: SnapshotVolume
  readonly journal: Journal
  readonly marks: RegionMarks
  readonly paths: DiskPaths
  /** The result of {@link identifyFiles} when the files were opened. */
  readonly identity: string
  /** Undefined if there is no state file yet. */
  readonly state: DiskState | undefined
}

/** This host's copy of a VM's disk: a raw image, its state, a journal and a dirty-region bitmap. */
export class DiskFolder {
  readonly volume: SnapshotVolume
  /** The regions that may hold writes which the standbys lack, while a guest uses the disk. */
  readonly marks: RegionMarks
  /** Unaligned access, since earlier releases split writes inside blocks, also in journals. */
  readonly #bytes: ByteAccess
  readonly #paths: DiskPaths
  readonly #identity: string
  readonly #journal: Journal
  #state: DiskState
  #hasStateFile: boolean
  #isMissing = false
  /** The bytes of a resync that were written since its last flush. */
  #unflushedBytes = 0
  /** The write history, if the disk is a replica. */
  #history: DiskHistory | undefined

  private constructor({ volume, journal, marks, paths, identity, state }: Parts) {
    this.volume = volume
    this.#bytes = createByteAccess(volume)
    this.marks = marks
    this.#journal = journal
    this.#paths = paths
    this.#identity = identity
    this.#state = state ?? { kind: 'incomplete' }
    this.#hasStateFile = state !== undefined
  }

  /** Opens and recovers the disk. Rejects like `openFileVolume`, or with `ERR_ENDOPHYTE_DISK`. */
  static async open(init: DiskInit): Promise<DiskFolder> {
    const { folder, sizeBytes } = init
    if (sizeBytes > DISK_BYTES_MAX) {
      throw new RangeError(`sizeBytes must be at most ${DISK_BYTES_MAX}, got ${sizeBytes}`)
    }
    await openPrivateFolder(folder)
    const paths = diskPathsIn(folder)
    // Missing files are recreated below, and the old state must never describe those blank files.
    const before = await readStateFile(paths)
    if (before && !(await hasContent(init, before))) await removeFile(paths.state)
    const hasMarks = (await statIfThere(paths.marks)) !== undefined
    await using stack = new AsyncDisposableStack()
    const volume = await openSnapshotVolume(paths.volume, { sizeBytes, writer: WRITER })
    stack.use(volume)
    // The added part is empty on every host, so the copies stay in sync.
    if (init.earlierSizes?.includes(volume.sizeBytes)) await volume.resize(sizeBytes)
    if (volume.sizeBytes !== sizeBytes) {
      throw new DiskError(`the disk in ${folder} has ${volume.sizeBytes} bytes, not ${sizeBytes}`)
    }
    const state = await readStateFile(paths)
    const journal = stack.adopt(await Journal.open(paths.journal), (one) => one.close())
    const marks = stack.adopt(await RegionMarks.open(paths.marks, sizeBytes, DiskError), (one) =>
      one.close(),
    )
    const identity = await identifyFiles(paths)
    const opened = new DiskFolder({ volume, journal, marks, paths, identity, state })
    if (state?.kind === 'used' && !hasMarks) await opened.markAll()
    await opened.#recover()
    stack.move()
    return opened
  }

  /** Like {@link open}, but returns undefined for any failure other than `ERR_VOLUME_LOCKED`. */
  static async openUnlessDamaged(init: DiskInit): Promise<DiskFolder | undefined> {
    return await DiskFolder.open(init).catch((error: unknown) => {
      if (error instanceof VolumeLockedError) throw error
      return undefined
    })
  }

  /** Like {@link open}, but first deletes the disk's content and its snapshots. */
  static async openBlank(init: DiskInit): Promise<DiskFolder> {
    // The files of a disk that is in use must stay.
    await (await DiskFolder.openUnlessDamaged(init))?.[Symbol.asyncDispose]()
    const { state, volume } = diskPathsIn(init.folder)
    if (await statIfThere(state)) await removeFile(state)
    await rm(volume, { recursive: true, force: true })
    return await DiskFolder.open(init)
  }

  get state(): DiskState {
    return this.#state
  }

  /** The write history of a replica. Undefined for a disk in any other state. */
  get history(): DiskHistory | undefined {
    return this.#history
  }

  /**
   * Returns true if the files were removed or replaced since they were opened. The disk then still
   * works, but its content is lost when it is closed.
   */
  async isMissing(): Promise<boolean> {
    try {
      const lacksState = this.#hasStateFile && !(await statIfThere(this.#paths.state))
      if (lacksState || (await identifyFiles(this.#paths)) !== this.#identity) {
        this.#isMissing = true
      }
    } catch {
      // A failing disk is reported by the next write.
    }
    return this.#isMissing
  }

  /** Durably marks every region as possibly different from the other copies. */
  async markAll(): Promise<void> {
    await this.marks.change(() => DiskMap.full(this.volume.sizeBytes, REGION_BYTES))
  }

  async #recover(): Promise<void> {
    const state = this.#state
    if (state.kind !== 'replica') {
      // The journal's entries are older than the disk.
      await this.#journal.clear()
      return
    }
    const history = new DiskHistory(state.fencing, this.volume.sizeBytes, state.epoch)
    for await (const { epoch, writes } of this.#journal.recover(this.volume.sizeBytes)) {
      await this.write(writes)
      history.record(epoch, writes)
    }
    this.#history = history
  }

  /**
   * Describes this copy to an active host that is about to resync it.
   *
   * @param ends - the last checkpoint of each lease that the active host knows
   */
  origin(ends: readonly DiskEnd[]): DiskOrigin | undefined {
    const state = this.#state
    if (state.kind !== 'used') return originOf(this.#history, ends)
    return { fencing: state.fencing, epoch: ALL_EPOCHS, later: this.marks.map }
  }

  /** Applies the writes in order. */
  async write(writes: readonly DiskWrite[]): Promise<void> {
    for (const { offset, length, bytes } of writes) {
      if (bytes) await this.#bytes.write(offset, bytes)
      else await this.#bytes.writeZeroes(offset, length)
    }
  }

  /**
   * Applies writes of a resync. It flushes as often as a replica does, because the guest's output
   * waits for the flush in {@link endFilling}.
   */
  async fill(writes: readonly DiskWrite[]): Promise<void> {
    await this.write(writes)
    for (const write of writes) this.#unflushedBytes += costOf(write)
    if (this.#unflushedBytes <= JOURNAL_BYTES_MAX) return
    this.#unflushedBytes = 0
    await this.volume.flush()
  }

  /** Writes a checkpoint to a replica, durably and atomically. */
  async commit(
    epoch: number,
    writes: readonly DiskWrite[],
    snapshots: readonly SnapshotMark[] = [],
  ): Promise<void> {
    if (writes.length > 0) await this.#withRoom(() => this.#journal.append({ epoch, writes }))
    let done = 0
    for (const { name, writeCount } of snapshots) {
      await this.write(writes.slice(done, (done = writeCount)))
      // The journal omits snapshots, since a replay finds later writes applied already. A host
      // without this one is still a valid standby, and a failing disk shows in the next write.
      await this.#takeSnapshot(name).catch(() => {})
    }
    await this.write(writes.slice(done))
    this.#history?.record(epoch, writes)
    if (this.#journal.bytes > JOURNAL_BYTES_MAX) await this.#shorten()
  }

  /** Replaces an older snapshot of that name, which the active host no longer has. */
  async #takeSnapshot(name: string): Promise<void> {
    if (this.#hasSnapshot(name)) await this.volume.removeSnapshot(name)
    await this.volume.takeSnapshot(name)
  }

  #hasSnapshot(name: string): boolean {
    return this.volume.snapshots.some((one) => one.name === name)
  }

  /** Writes a file beside the volume. While the disk is full, it drops snapshots, oldest first. */
  async #withRoom(write: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await write()
      } catch (error) {
        const [oldest] = this.volume.snapshots
        if (oldest === undefined || diskRefusalOf(error)?.kind !== 'full') throw error
        await this.volume.removeSnapshot(oldest.name).catch((failure: unknown) => {
          // Another caller may have removed it, or only the merge that follows has failed.
          if (this.#hasSnapshot(oldest.name)) throw failure
        })
      }
    }
  }

  async #shorten(): Promise<void> {
    await this.volume.flush()
    if (this.#state.kind === 'replica' && this.#history !== undefined) {
      // The state must record these checkpoints before the journal is cleared.
      await this.#setState({ ...this.#state, epoch: this.#history.epoch })
    }
    await this.#journal.clear()
  }

  /** Durably marks the disk as inconsistent for a resync. */
  async beginFilling(): Promise<void> {
    this.#history = undefined
    if (this.#state.kind !== 'incomplete') await this.markIncomplete()
  }

  /** Stores that the disk is incomplete. A blank one without this state counts as missing. */
  async markIncomplete(): Promise<void> {
    await this.#setState({ kind: 'incomplete' })
  }

  /** Flushes, and durably marks the disk as a replica at the end of this checkpoint. */
  async endFilling(fencing: FencingEpoch, epoch: number): Promise<void> {
    await this.volume.flush()
    await this.#journal.clear()
    await this.#beginHistory(fencing, epoch)
  }

  /** Durably marks a replica as the start of a later lease. A crash leaves a valid replica. */
  async rebase(fencing: FencingEpoch): Promise<void> {
    // The journal's checkpoints have the numbers of the former lease.
    await this.#shorten()
    await this.#beginHistory(fencing, 0)
  }

  async #beginHistory(fencing: FencingEpoch, epoch: number): Promise<void> {
    await this.#setState({ kind: 'replica', fencing, epoch })
    this.#history = new DiskHistory(fencing, this.volume.sizeBytes, epoch)
  }

  /** Durably marks the disk as written by a local guest under this lease. */
  async use(fencing: FencingEpoch): Promise<void> {
    await this.volume.flush()
    await this.#setState({ kind: 'used', fencing })
    await this.#journal.clear()
    this.#history = undefined
  }

  /** Like {@link use}, for content without a history. The next resync compares all of it. */
  async adopt(fencing: FencingEpoch): Promise<void> {
    await this.markAll()
    await this.use(fencing)
  }

  async #setState(state: DiskState): Promise<void> {
    // If the files were replaced, the state file would describe the wrong ones.
    if (!(await this.isMissing()))
      await this.#withRoom(() => replaceFile(this.#paths.state, encodeDiskState(state)))
    this.#hasStateFile = true
    this.#state = state
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#journal.close()
    await this.marks.close()
    await this.volume[Symbol.asyncDispose]()
  }
}
