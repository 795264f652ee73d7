/**
 * Tracks when each region of a VM's disk was last written, without I/O, so a returning disk needs
 * only the regions that differ.
 *
 * The checkpoints (epochs) under one lease are numbered, and each host that follows the disk holds
 * all of them up to its own. So two disks under one lease can differ only where one was written
 * after the other's epoch.
 */
import type { FencingEpoch } from '@mycelium/interface'
import { DiskMap } from './disk-map.ts'

/**
 * The size of the regions in which disks are compared. Larger regions make maps smaller; smaller
 * ones leave less to compare after one block is written.
 */
export const REGION_BYTES: number = 4 * 2 ** 20
/** The maximum disk size, 16 TiB. A map of its regions fills half of a message. */
export const DISK_BYTES_MAX: number = 2 ** 44

/** The state that a returning disk reports. */
export interface DiskOrigin {
  /** The fencing epoch of the lease under which the disk was last written. */
  readonly fencing: FencingEpoch
  /** The disk holds everything up to this epoch of that lease. */
  readonly epoch: number
  /** The regions in which it holds later writes, which others may lack. */
  readonly later: DiskMap
}

/** The writes under one lease, as far as one host knows them. */
export class DiskHistory {
  readonly fencing: FencingEpoch
  readonly #sizeBytes: number
  readonly #from: number
  /** The epoch of each region's last write, if that came after `from`. */
  readonly #epochs: Float64Array
  #epoch: number

  /** @param from - all writes after this epoch will be recorded, and no earlier ones */
  constructor(fencing: FencingEpoch, sizeBytes: number, from = 0) {
    this.fencing = fencing
    this.#sizeBytes = sizeBytes
    this.#from = from
    this.#epoch = from
    this.#epochs = new Float64Array(Math.ceil(sizeBytes / REGION_BYTES)).fill(-1)
  }

  /** The last complete epoch. */
  get epoch(): number {
    return this.#epoch
  }

  /** Notes that all writes of this epoch have been recorded. */
  complete(epoch: number): void {
    this.#epoch = Math.max(this.#epoch, epoch)
  }

  /** Records all writes of an epoch, and completes it. */
  record(epoch: number, writes: readonly DiskWrite[]): void {
    for (const { offset, length } of writes) this.#written(offset, length, epoch)
    this.complete(epoch)
  }

  /** Records a write in the current, incomplete epoch. */
  written(offset: number, length: number): void {
    this.#written(offset, length, this.#epoch + 1)
  }

  #written(offset: number, length: number, epoch: number): void {
    const [first, end] = [Math.floor(offset / REGION_BYTES), (offset + length) / REGION_BYTES]
    for (let region = first; region < end; region++) this.#epochs[region] = epoch
  }

  /** Returns the regions written after an epoch, or undefined if the history starts too late. */
  after(epoch: number): DiskMap | undefined {
    if (epoch < this.#from) return undefined
    const map = new DiskMap(this.#sizeBytes, REGION_BYTES)
    for (const [region, last] of this.#epochs.entries()) {
      if (last > epoch) map.add(region * REGION_BYTES, 1)
    }
    return map
  }
}

/** A write to a disk, in whole blocks. */
export interface DiskWrite {
  readonly offset: number
  readonly length: number
  /** The data, or absent for zeroes. */
  readonly bytes?: Uint8Array
}

/** The end of a lease as its successor knows it: the epoch from which the guest resumed. */
export interface DiskEnd {
  readonly fencing: FencingEpoch
  readonly epoch: number
}

/**
 * Returns the state that a returning disk reports.
 *
 * @param ends - the ends of the leases that the active host knows; its own has `epoch` Infinity
 * @returns undefined if the disk's lease is not among them
 */
export function originOf(
  history: DiskHistory | undefined,
  ends: readonly DiskEnd[],
): DiskOrigin | undefined {
  const end = ends.find(({ fencing }) => fencing === history?.fencing)
  const later = end && history?.after(Math.min(end.epoch, history.epoch))
  return history && later && { fencing: history.fencing, epoch: history.epoch, later }
}

/**
 * Returns the regions where a returning disk may differ from the active host's. It modifies and
 * returns the origin's map.
 *
 * @param histories - the active host's histories, oldest first, without gaps
 * @returns undefined if the disks may differ anywhere
 */
export function lackingAt(
  { fencing, epoch, later }: DiskOrigin,
  histories: readonly DiskHistory[],
): DiskMap | undefined {
  const at = histories.findIndex((history) => history.fencing === fencing)
  if (at < 0) return undefined
  const lacking = later
  for (const [index, history] of histories.slice(at).entries()) {
    const changed = history.after(index === 0 ? epoch : 0)
    if (changed === undefined) return undefined
    lacking.addAll(changed)
  }
  return lacking
}
