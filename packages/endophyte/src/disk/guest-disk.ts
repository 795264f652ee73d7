import type { Duplex } from 'node:stream'
import type { BlockVolume, Clock, FencingEpoch } from '@mycelium/interface'
import { createNbdServer, type NbdServer } from '@mycelium/nbd'
import { DiskHistory, DiskMap, REGION_BYTES } from '@mycelium/storage/core'
import type { DiskState } from '../core/disk-state.ts'
import type { DiskInit } from '../core/qemu-command.ts'
import { DiskError } from '../errors.ts'
import { sleep } from '../sleep.ts'
import { DiskFolder } from './disk-folder.ts'
import { DiskReplica } from './disk-replica.ts'
import { DiskSource } from './disk-source.ts'
import { type DiskUser, ServedDisk } from './served-disk.ts'
import { writeImage } from './write-image.ts'

/** What the disk has to do with output commit. */
export interface DiskCommit {
  /** What the guest says waits until backups have what it wrote before. */
  readonly isHeld: boolean
  /** Whoever could take over holds this epoch. */
  readonly releasedEpoch: number
  /** An epoch should come soon. */
  waitForDisk(): void
}

/**
 * Regions that were written to in so many epochs stay marked. More: a disk that comes back compares
 * more. Fewer: a guest that writes to the same places waits for marks more often.
 */
const MARKED_EPOCHS = 64
/** For the last epoch of a guest that is off to reach its backups. */
const LAST_EPOCH = { pauseMs: 20, triesMax: 250 } as const

/** The disk of a VM on this host, whatever role that has. */
export class GuestDisk {
  readonly #init: DiskInit
  readonly #openFolder: typeof DiskFolder.open
  #opening: Promise<void> | undefined
  #folder: DiskFolder | undefined
  #served: ServedDisk | undefined
  #server: NbdServer | undefined
  /** Whether backups have all that was written; nothing: there are none. */
  #isReleased: () => boolean | undefined = () => undefined
  /** The write of the state that marks the disk as used. It never rejects. */
  #marking: Promise<void> | undefined
  #closing: Promise<void> | undefined

  constructor(init: DiskInit, openFolder: typeof DiskFolder.open = (one) => DiskFolder.open(one)) {
    this.#init = init
    this.#openFolder = openFolder
  }

  /** Idempotent. Everything else comes after it. */
  async open(): Promise<void> {
    await (this.#opening ??= this.#open())
  }

  async #open(): Promise<void> {
    const folder = await this.#openFolder(this.#init)
    this.#folder = folder
    this.#served = new ServedDisk(folder.volume)
    this.#server = createNbdServer({ exports: [{ name: '', volume: this.#served }] })
  }

  get state(): DiskState {
    return this.#opened(this.#folder).state
  }

  /** See {@link DiskFolder.isMissing}. */
  async isMissing(): Promise<boolean> {
    return await this.#opened(this.#folder).isMissing()
  }

  /** A request of the guest is not answered yet. */
  get isBusy(): boolean {
    return this.#served?.isBusy === true
  }

  /** A guest that never ran has a new disk. */
  async make(): Promise<void> {
    const folder = this.#opened(this.#folder)
    const { imagePath } = this.#init
    if (folder.state.kind !== 'incomplete') return
    if (imagePath !== undefined) await writeImage(imagePath, folder.volume)
    await folder.endFilling(0n, 0)
  }

  /** As the guest sees it. */
  get volume(): BlockVolume {
    return this.#opened(this.#served)
  }

  /** Answers a QEMU at the other end. */
  serve(socket: Duplex): void {
    this.#opened(this.#server).accept(socket)
  }

  /** The guest is being stopped: see {@link ServedDisk.stopping}. */
  stopping(stopped: Promise<unknown>): void {
    const served = this.#served
    served?.stopping()
    const end = (): void => served?.stopped()
    stopped.then(end, end)
  }

  /** The guest was asked to shut down. Its backups are to get all that it flushes until then. */
  shuttingDown(): void {
    this.#opened(this.#served).isShuttingDown = true
  }

  /** The guest is off. Tells, at once unless it was asked to, whether backups have all it wrote. */
  async settle(clock: Clock, signal: AbortSignal, tell: (isHeld: boolean) => void): Promise<void> {
    if (this.#served?.isShuttingDown !== true) return tell(false)
    for (let tries = 0; tries < LAST_EPOCH.triesMax && this.#isReleased() === false; tries++) {
      await sleep(clock, LAST_EPOCH.pauseMs, signal)
      if (signal.aborted) return
    }
    tell(this.#isReleased() === true)
  }

  /** The guest runs elsewhere, and its disk is kept here. */
  follow(isMemoryWhole: () => boolean): DiskReplica {
    return new DiskReplica(this.#opened(this.#folder), isMemoryWhole)
  }

  /** The guest runs here from now on. What it writes waits until the disk is marked as used. */
  use(
    fencing: FencingEpoch,
    commit: DiskCommit,
    { failed, broken }: Pick<DiskUser, 'failed' | 'broken'>,
  ): DiskSource {
    const folder = this.#opened(this.#folder)
    const served = this.#opened(this.#served)
    const { history: past, marks } = folder
    const current = new DiskHistory(fencing, served.sizeBytes)
    const user: DiskUser = {
      admit: (offset, length) => {
        current.written(offset, length)
        if (marks.map.covers(offset, length)) return undefined
        return marks.change(() => {
          const epoch = Math.min(commit.releasedEpoch, current.epoch - MARKED_EPOCHS)
          const { sizeBytes } = served
          return current.after(Math.max(0, epoch)) ?? DiskMap.full(sizeBytes, REGION_BYTES)
        })
      },
      full: () => commit.waitForDisk(),
      isCovered: () => commit.isHeld,
      failed,
      broken,
    }
    this.#isReleased = () =>
      commit.isHeld ? current.after(commit.releasedEpoch)?.count === 0 : undefined
    const ready = folder.use(fencing)
    this.#marking = ready.catch(broken)
    served.use(ready.then(() => user))
    return new DiskSource(served, past ? [past, current] : [current])
  }

  /** When nobody serves or fills it any more. Idempotent. */
  async close(): Promise<void> {
    await (this.#closing ??= this.#close())
  }

  async #close(): Promise<void> {
    await this.#opening?.catch(() => {})
    this.#served?.end(new DiskError('the disk is closed'))
    await this.#server?.stop()
    // Once the folder is unlocked, its state may belong to another host process.
    await this.#marking
    await this.#folder?.[Symbol.asyncDispose]()
  }

  #opened<T>(part: T | undefined): T {
    if (part === undefined) throw new DiskError('the disk is not open')
    return part
  }
}
