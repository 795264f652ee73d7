import { openPrivateFolder, removeFile, replaceFile } from '@mycelium/disk'
import type { BlockVolume, FencingEpoch } from '@mycelium/interface'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { type ByteAccess, createByteAccess, openFileVolume } from '@mycelium/volume'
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
import type { DiskWrite } from '../core/disk-write.ts'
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
 * Beyond it the disk is made durable as a whole and the journal begins anew. Longer: more room and
 * a longer start after a crash. Shorter: epochs wait for that more often.
 */
const JOURNAL_BYTES_MAX: number = 64 * 2 ** 20

/** The folder's one writer is the process that has it open: leases rule who may write there. */
const WRITER = { epoch: 1n }

/** As the epoch of a disk that holds all of a lease. */
export const ALL_EPOCHS: number = Number.MAX_SAFE_INTEGER

interface Parts {
  readonly volume: BlockVolume
  readonly journal: Journal
  readonly marks: RegionMarks
  readonly paths: DiskPaths
  /** As {@link identifyFiles} found them when they were opened. */
  readonly identity: string
  /** None: it has no file yet. */
  readonly state: DiskState | undefined
}

/** The disk of a VM on this host: a raw image, what it is, and the journal of what it was given. */
export class DiskFolder {
  readonly volume: BlockVolume
  /** Where the disk may hold what others lack, while a guest uses it. */
  readonly marks: RegionMarks
  /** Actives of earlier versions cut long writes within blocks, and so they lie in journals. */
  readonly #bytes: ByteAccess
  readonly #paths: DiskPaths
  readonly #identity: string
  readonly #journal: Journal
  #state: DiskState
  #hasStateFile: boolean
  #isMissing = false
  /** Of a replica. */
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

  /** Rejects as `openFileVolume` does, and `ERR_ENDOPHYTE_DISK`. */
  static async open(init: DiskInit): Promise<DiskFolder> {
    const { folder, sizeBytes } = init
    if (sizeBytes > DISK_BYTES_MAX) {
      throw new RangeError(`sizeBytes must be at most ${DISK_BYTES_MAX}, got ${sizeBytes}`)
    }
    await openPrivateFolder(folder)
    const paths = diskPathsIn(folder)
    // Missing files are made anew below, and the state must never describe those blank ones.
    const before = await readStateFile(paths)
    if (before && !(await hasContent(init, before))) await removeFile(paths.state)
    const hasMarks = (await statIfThere(paths.marks)) !== undefined
    await using stack = new AsyncDisposableStack()
    const volume = await openFileVolume(paths.volume, { sizeBytes, writer: WRITER })
    stack.use(volume)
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

  get state(): DiskState {
    return this.#state
  }

  /** What is known of the writes to a replica; nothing of any other disk. */
  get history(): DiskHistory | undefined {
    return this.#history
  }

  /**
   * Whether its files were removed or replaced since it was opened. It can still be read and
   * written then, but nothing of it is left once it is closed.
   */
  async isMissing(): Promise<boolean> {
    try {
      const lacksState = this.#hasStateFile && !(await statIfThere(this.#paths.state))
      if (lacksState || (await identifyFiles(this.#paths)) !== this.#identity) {
        this.#isMissing = true
      }
    } catch {
      // A disk that fails says so at the next write.
    }
    return this.#isMissing
  }

  /** Durably: it may differ from all other disks anywhere. */
  async markAll(): Promise<void> {
    await this.marks.change(() => DiskMap.full(this.volume.sizeBytes, REGION_BYTES))
  }

  async #recover(): Promise<void> {
    const state = this.#state
    if (state.kind !== 'replica') {
      // What it holds is older than the disk.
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
   * What to say to an active that will fill it.
   *
   * @param ends - of the leases that the active knows
   */
  origin(ends: readonly DiskEnd[]): DiskOrigin | undefined {
    const state = this.#state
    if (state.kind !== 'used') return originOf(this.#history, ends)
    return { fencing: state.fencing, epoch: ALL_EPOCHS, later: this.marks.map }
  }

  /** In order. */
  async write(writes: readonly DiskWrite[]): Promise<void> {
    for (const { offset, length, bytes } of writes) {
      if (bytes) await this.#bytes.write(offset, bytes)
      else await this.#bytes.writeZeroes(offset, length)
    }
  }

  /** To a replica: durably, and after a crash all of an epoch or none. */
  async commit(epoch: number, writes: readonly DiskWrite[]): Promise<void> {
    if (writes.length > 0) {
      await this.#journal.append({ epoch, writes })
      await this.write(writes)
    }
    this.#history?.record(epoch, writes)
    if (this.#journal.bytes > JOURNAL_BYTES_MAX) await this.#shorten()
  }

  async #shorten(): Promise<void> {
    await this.volume.flush()
    if (this.#state.kind === 'replica' && this.#history !== undefined) {
      // Before the journal forgets them: nobody may think that these epochs are not here.
      await this.#setState({ ...this.#state, epoch: this.#history.epoch })
    }
    await this.#journal.clear()
  }

  /** Durably: it is of no moment. */
  async beginFilling(): Promise<void> {
    this.#history = undefined
    if (this.#state.kind !== 'incomplete') await this.#setState({ kind: 'incomplete' })
  }

  /** Durably: all that was written is the disk at the end of this epoch. */
  async endFilling(fencing: FencingEpoch, epoch: number): Promise<void> {
    await this.volume.flush()
    await this.#journal.clear()
    await this.#setState({ kind: 'replica', fencing, epoch })
    this.#history = new DiskHistory(fencing, this.volume.sizeBytes, epoch)
  }

  /** Durably: a guest writes to it from now on, under this lease. */
  async use(fencing: FencingEpoch): Promise<void> {
    await this.volume.flush()
    await this.#setState({ kind: 'used', fencing })
    await this.#journal.clear()
    this.#history = undefined
  }

  async #setState(state: DiskState): Promise<void> {
    // The file would describe other files than those that are open here.
    if (!(await this.isMissing())) await replaceFile(this.#paths.state, encodeDiskState(state))
    this.#hasStateFile = true
    this.#state = state
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#journal.close()
    await this.marks.close()
    await this.volume[Symbol.asyncDispose]()
  }
}
