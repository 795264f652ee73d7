import type { FencingEpoch, MonotonicMs } from '@mycelium/interface'
import { DiskHistory, type DiskMap } from '@mycelium/storage/core'
import {
  ALL_EPOCHS,
  extendLineage,
  historiesOf,
  type Lineage,
  unionOf,
} from '../core/disk/resync.ts'
import type { DiskFolder } from './disk-folder.ts'

export interface GuestMarksDeps {
  readonly folder: DiskFolder
  /** Returns a checkpoint that is durable on all standbys, and here once `settled` resolves. */
  durableEpoch(): number
  settled(): Promise<void> | undefined
}

/**
 * Records the guest's writes under one lease: in a history, and durably in the disk's marks.
 *
 * After a power failure, the copies may differ in all that is not durable on each of them. So a
 * mark stays until the standbys have stored its write, also across boots of this host.
 */
export class GuestMarks {
  /** The histories of the disk, oldest first. The last is that of this lease. */
  readonly histories: readonly [...DiskHistory[], DiskHistory]
  readonly #deps: GuestMarksDeps
  readonly #current: DiskHistory
  readonly #firstLineage: Lineage
  /** The marks of earlier leases, until a standby has a checkpoint of this one. */
  #inherited: DiskMap | undefined
  /** The marks cover the writes after this checkpoint. */
  #from = 0
  /** The time of the last review, and the last checkpoint at that time. */
  #reviewed: { readonly at: MonotonicMs; readonly epoch: number }
  #work: Promise<void> | undefined

  /** Call it before the disk is marked as used under this lease. */
  constructor(deps: GuestMarksDeps, fencing: FencingEpoch) {
    const { history: past, lineage, marks, volume, now } = deps.folder
    const { sizeBytes } = volume
    this.#deps = deps
    this.#current = new DiskHistory(fencing, sizeBytes)
    this.#reviewed = { at: now(), epoch: 0 }
    const earlier = past ? [past] : historiesOf(lineage, marks.map, sizeBytes)
    this.histories = [...earlier, this.#current]
    const before = past ? [{ fencing: past.fencing, from: past.epoch, end: past.epoch }] : lineage
    this.#firstLineage = extendLineage(before, fencing)
    if (lineage.length > 0) this.#inherited = unionOf(sizeBytes, marks.map)
  }

  /** Stores the lineage in the background. Call it once the disk is marked as used. */
  begin(): void {
    this.#inBackground(this.#deps.folder.storeLineage(this.#firstLineage))
  }

  /** See `DiskUser.admit`. */
  admit(offset: number, length: number): Promise<void> | undefined {
    this.#current.written(offset, length)
    const { marks } = this.#deps.folder
    return marks.map.covers(offset, length) ? undefined : marks.change(this.#wanted)
  }

  /** Removes old marks in the background, if that is due. Call it after each capture. */
  review(): void {
    const { now, limits } = this.#deps.folder
    const { at, epoch } = this.#reviewed
    if (this.#work || now() - at < limits.markedMs) return
    this.#reviewed = { at: now(), epoch: this.#current.epoch }
    this.#inBackground(this.#unmark(epoch))
  }

  /** Removes all marks that are no longer needed. The guest must have ended. Never rejects. */
  async end(): Promise<void> {
    await this.#work
    this.#inBackground(this.#unmark(this.#current.epoch))
    await this.#work
  }

  readonly #wanted = (): DiskMap => {
    const { sizeBytes } = this.#deps.folder.volume
    return unionOf(sizeBytes, this.#current.after(this.#from) ?? [], this.#inherited ?? [])
  }

  async #unmark(epochMax: number): Promise<void> {
    const { folder, durableEpoch, settled } = this.#deps
    const { marks, limits } = folder
    const from = Math.min(epochMax, durableEpoch())
    if (from <= this.#from || marks.map.count <= limits.staleRegionsMax) return
    const staleCount = marks.map.count - (this.#current.after(from)?.count ?? 0)
    if (staleCount <= limits.staleRegionsMax) return
    await settled()
    // The stored lineage must never promise more than the marks hold.
    const span = { fencing: this.#current.fencing, from, end: ALL_EPOCHS }
    if (!(await folder.storeLineage([span]))) return
    this.#from = from
    this.#inherited = undefined
    await marks.change(this.#wanted)
  }

  /** A failure only makes a resync compare more. The guest's next write reports a failing disk. */
  #inBackground(work: Promise<unknown>): void {
    const done = Promise.allSettled([this.#work, work]).then(() => {
      if (this.#work === done) this.#work = undefined
    })
    this.#work = done
  }
}
