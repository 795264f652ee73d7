import type { Duplex } from 'node:stream'
import type {
  BlockVolume,
  CheckpointName,
  Clock,
  FencingEpoch,
  MonotonicMs,
  NodeId,
} from '@mycelium/interface'
import { createNbdServer, type NbdServer } from '@mycelium/nbd'
import type { Region } from '@mycelium/ram'
import type { DiskEnd } from '@mycelium/storage/core'
import { type DiskState, mayBeAhead } from '../core/disk/disk-state.ts'
import type { DiskInit } from '../core/disk/disk-init.ts'
import { DiskError } from '../errors.ts'
import { moveAside, testFlush } from './disk-files.ts'
import { DiskFolder } from './disk-folder.ts'
import { DiskReplica } from './disk-replica.ts'
import type { DiskRequests } from './disk-requests.ts'
import { DiskScrub, type DiskScrubResult } from './disk-scrub.ts'
import type { DiskSnapshots } from './disk-snapshots.ts'
import { DiskSource } from './disk-source.ts'
import { GuestMarks } from './guest-marks.ts'
import type { PackingDeps } from './packed-sender.ts'
import { type DiskUser, ServedDisk } from './served-disk.ts'
import { writeDiskContent } from './write-image.ts'

/** The part of output commit that the disk uses. */
export interface DiskCommit {
  /** True if output is buffered until the standbys have the preceding writes. */
  readonly isHeld: boolean
  /** The latest checkpoint that every standby which could take over has. */
  readonly releasedEpoch: number
  /** Requests a checkpoint soon. */
  waitForDisk(): void
}

/** The disk of a VM on this host, in either role. */
export class GuestDisk {
  readonly #init: DiskInit
  readonly #openFolder: typeof DiskFolder.open
  #opening: Promise<void> | undefined
  #folder: DiskFolder | undefined
  #served: ServedDisk | undefined
  #server: NbdServer | undefined
  #marks: GuestMarks | undefined
  /** Defined in the active role. */
  #active: { readonly source: DiskSource; readonly commit: DiskCommit } | undefined
  #scrub: DiskScrub | undefined
  /** The write of the state that marks the disk as used. It never rejects. */
  #marking: Promise<void> | undefined
  #isKept = false
  /** When the guest last asked for a write. On a disk that hangs, that write ends much later. */
  #writtenAt: MonotonicMs | undefined
  /** The lease of a copy that is set aside when it is closed. */
  #asideFencing: FencingEpoch | undefined
  #closing: Promise<void> | undefined

  constructor(init: DiskInit, openFolder: typeof DiskFolder.open = (one) => DiskFolder.open(one)) {
    this.#init = init
    this.#openFolder = openFolder
  }

  /** Opens the disk. Call it before anything else. Idempotent. */
  async open(): Promise<void> {
    await (this.#opening ??= this.#open())
  }

  async #open(): Promise<void> {
    const folder = await this.#openFolder(this.#init)
    this.#folder = folder
    this.#served = new ServedDisk(folder.forGuest(), folder.now)
    this.#server = createNbdServer({ exports: [{ name: '', volume: this.#served }] })
  }

  get state(): DiskState {
    return this.#opened(this.#folder).state
  }

  /** See {@link DiskFolder.isMissing}. */
  async isMissing(): Promise<boolean> {
    return await this.#opened(this.#folder).isMissing()
  }

  /** True while a request of the guest is pending. */
  get isBusy(): boolean {
    return this.#served?.isBusy === true
  }

  /** See {@link ServedDisk.writtenBytes}. */
  get writtenBytes(): number {
    return this.#served?.writtenBytes ?? 0
  }

  /** The requests of a guest that wait for the files. */
  get requests(): DiskRequests {
    return this.#opened(this.#served).requests
  }

  /** Resolves when the file system has stored a test block. Calls may overlap. */
  async testFlush(): Promise<void> {
    await testFlush(this.#init.folder)
  }

  /** Initialises the disk of a guest that has never run. Does nothing if the disk has content. */
  async make(): Promise<void> {
    const folder = this.#opened(this.#folder)
    if (folder.state.kind !== 'incomplete') return
    await folder.beginFilling()
    await writeDiskContent(this.#init, folder.volume)
    await folder.endFilling(0n, 0)
  }

  /** The volume as the guest sees it. */
  get volume(): BlockVolume {
    return this.#opened(this.#served)
  }

  /** Its snapshots, once it is open. One that is taken here is taken on the standbys too. */
  get snapshots(): DiskSnapshots | undefined {
    const [served, volume] = [this.#served, this.#folder?.volume]
    if (served === undefined || volume === undefined) return undefined
    return {
      snapshots: volume.snapshots,
      openSnapshot: (name) => volume.openSnapshot(name),
      changesSince: (...given) => volume.changesSince(...given),
      removeSnapshot: (name) => volume.removeSnapshot(name),
      takeSnapshot: async (name) => {
        if (this.#marking === undefined) throw new DiskError('the guest does not run here')
        return await served.betweenWrites(name, () => volume.takeSnapshot(name))
      },
    }
  }

  /** Serves NBD to the QEMU at the other end of the socket. */
  serve(socket: Duplex): void {
    this.#opened(this.#server).accept(socket)
  }

  /** Reports that the guest is being paused: see {@link ServedDisk.stopping}. */
  stopping(stopped: Promise<unknown>, ownFlushes?: number): void {
    const served = this.#served
    served?.stopping(ownFlushes)
    stopped.then(
      () => served?.stopped(),
      () => served?.stopped(false),
    )
  }

  /** See {@link ServedDisk.pausedByOther}. */
  pausedByOther(isPaused: boolean): void {
    this.#served?.pausedByOther(isPaused)
  }

  /**
   * Turns the disk of a guest that has left at this checkpoint into a replica of that checkpoint.
   * Call it before {@link follow}.
   */
  async keep({ fencing, counter }: CheckpointName): Promise<void> {
    const folder = this.#opened(this.#folder)
    const { state } = folder
    if (state.kind !== 'used' || state.fencing !== fencing) {
      throw new DiskError('the files of the disk were removed or replaced while the guest ran')
    }
    await folder.endFilling(fencing, counter)
    this.#isKept = true
  }

  /** Starts the standby role, in which this disk is a replica. */
  follow(isMemoryWhole: () => boolean, region?: Region): DiskReplica {
    const replica = new DiskReplica(this.#opened(this.#folder), isMemoryWhole, region, this.#isKept)
    if (this.#init.setsAsideNewer) replica.objectionTo = (ends) => this.#objectTo(ends)
    return replica
  }

  #objectTo(ends: readonly DiskEnd[]): DiskError | undefined {
    const { state, history } = this.#opened(this.#folder)
    if (state.kind === 'incomplete') return undefined
    const latest = history ? { ...state, epoch: history.epoch } : state
    if (this.#asideFencing === undefined && !mayBeAhead(latest, ends)) return undefined
    this.#asideFencing = state.fencing
    return new DiskError("the disk here may be newer than the guest's, so it is set aside")
  }

  /** Starts the active role. The guest's writes wait until the disk is marked as used. */
  use(
    fencing: FencingEpoch,
    commit: DiskCommit,
    { failed, broken, budget }: Pick<DiskUser, 'failed' | 'broken' | 'budget'>,
    packing?: PackingDeps,
  ): DiskSource {
    const folder = this.#opened(this.#folder)
    const served = this.#opened(this.#served)
    const durableEpoch = (): number => source.durableAt(commit.releasedEpoch)
    const marks = new GuestMarks({ folder, durableEpoch, settled: () => served.unsettled }, fencing)
    const source = new DiskSource(served, marks.histories, packing)
    source.onCapture = () => marks.review()
    this.#marks = marks
    this.#active = { source, commit }
    const user: DiskUser = {
      admit: (offset, length) => {
        this.#writtenAt = folder.now()
        this.#scrub?.written(offset, length)
        const marked = marks.admit(offset, length)
        return marked && served.requests.track('change', marked)
      },
      full: () => commit.waitForDisk(),
      isCovered: () => commit.isHeld,
      failed,
      broken,
      budget,
    }
    const ready = served.requests.track('change', folder.use(fencing))
    this.#marking = ready.then(() => marks.begin(), broken)
    served.use(ready.then(() => user))
    return source
  }

  /** See `EndophyteHost.scrubDisk`. The standbys must be in sync. */
  async scrub(
    nodes: readonly NodeId[],
    { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  ): Promise<DiskScrubResult> {
    await this.#marking
    const { source, commit } = this.#opened(this.#active)
    if (this.#scrub) throw new DiskError('another comparison is under way')
    const standbys = nodes.flatMap((node) => source.toScrub(node) ?? [])
    if (standbys.length === 0) {
      const isOlder = nodes.length > 0
      throw new DiskError(
        `its standbys are ${isOlder ? 'away, or of an older version' : 'not in sync'}`,
      )
    }
    const checkpoint = (): (() => boolean) => {
      const epoch = source.nextEpoch
      commit.waitForDisk()
      return () => commit.releasedEpoch >= epoch
    }
    const { volume } = this.#opened(this.#folder)
    this.#scrub = new DiskScrub({ clock, signal, volume, checkpoint })
    return await this.#scrub.run(standbys).finally(() => (this.#scrub = undefined))
  }

  /** Closes the disk. Call it once neither QEMU nor replication uses it. Idempotent. */
  async close(): Promise<void> {
    await (this.#closing ??= this.#close())
  }

  async #close(): Promise<void> {
    await this.#opening?.catch(() => {})
    this.#served?.end(new DiskError('the disk is closed'))
    await this.#server?.stop()
    // Once the directory is unlocked, its state may belong to another host process.
    await this.#marking
    await this.#marks?.end()
    await this.#folder?.[Symbol.asyncDispose]()
    if (this.#writtenAt !== undefined && !this.#isKept)
      await this.#folder?.backdate(this.#writtenAt)
    if (this.#asideFencing !== undefined) await moveAside(this.#init.folder, this.#asideFencing)
  }

  #opened<T>(part: T | undefined): T {
    if (part === undefined) throw new DiskError('the disk is not open')
    return part
  }
}
