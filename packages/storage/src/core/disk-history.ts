/**
 * When each part of a VM's disk was last written to, without I/O: so that a disk that was away
 * needs no more than what differs.
 *
 * Epochs of one lease are numbered, and each host that follows the disk holds all of them up to its
 * own. So two disks of one lease differ at most where either of them was written to after the epoch
 * of the other.
 */
import type { FencingEpoch } from '@mycelium/interface'
import { DiskMap } from './disk-map.ts'
import type { DiskWrite } from './disk-write.ts'

/**
 * Disks are compared in regions of this size. Larger: maps take less. Smaller: less is compared for
 * one block that was written.
 */
export const REGION_BYTES: number = 4 * 2 ** 20
/** 16 TiB: a map of its regions takes half of a message. */
export const DISK_BYTES_MAX: number = 2 ** 44

/** What a disk that comes back says of itself. */
export interface DiskOrigin {
  /** The lease under which it was written to last. */
  readonly fencing: FencingEpoch
  /** It holds everything up to this epoch of that lease. */
  readonly epoch: number
  /** Regions in which it holds something later, that others may not. */
  readonly later: DiskMap
}

/** The writes under one lease, as far as one host knows them. */
export class DiskHistory {
  readonly fencing: FencingEpoch
  readonly #sizeBytes: number
  readonly #from: number
  /** Of each region the epoch in which it was written to last, if that came after `from`. */
  readonly #epochs: Float64Array
  #epoch: number

  /** @param from - all writes after this epoch will be told, and none before */
  constructor(fencing: FencingEpoch, sizeBytes: number, from = 0) {
    this.fencing = fencing
    this.#sizeBytes = sizeBytes
    this.#from = from
    this.#epoch = from
    this.#epochs = new Float64Array(Math.ceil(sizeBytes / REGION_BYTES)).fill(-1)
  }

  /** The last one that is complete. */
  get epoch(): number {
    return this.#epoch
  }

  /** Everything of this epoch was told. */
  complete(epoch: number): void {
    this.#epoch = Math.max(this.#epoch, epoch)
  }

  /** All that was written in an epoch, which is complete by it. */
  record(epoch: number, writes: readonly DiskWrite[]): void {
    for (const { offset, length } of writes) this.#written(offset, length, epoch)
    this.complete(epoch)
  }

  /** In the epoch that is not complete yet. */
  written(offset: number, length: number): void {
    this.#written(offset, length, this.#epoch + 1)
  }

  #written(offset: number, length: number, epoch: number): void {
    const [first, end] = [Math.floor(offset / REGION_BYTES), (offset + length) / REGION_BYTES]
    for (let region = first; region < end; region++) this.#epochs[region] = epoch
  }

  /** Regions that were written to after an epoch; nothing: that is not known. */
  after(epoch: number): DiskMap | undefined {
    if (epoch < this.#from) return undefined
    const map = new DiskMap(this.#sizeBytes, REGION_BYTES)
    for (const [region, last] of this.#epochs.entries()) {
      if (last > epoch) map.add(region * REGION_BYTES, 1)
    }
    return map
  }
}

/** The end of a lease, as its successor knows it: the epoch from which the guest went on. */
export interface DiskEnd {
  readonly fencing: FencingEpoch
  readonly epoch: number
}

/**
 * What a disk that comes back says of itself.
 *
 * @param ends - of the leases that the active knows, its own with `epoch` Infinity
 * @returns nothing if none of them is that of the disk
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
 * Where a disk that comes back may differ from that of the active. Takes its map.
 *
 * @param histories - those of the active, oldest first, without gap
 * @returns nothing if that may be everywhere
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
