/**
 * What each side remembers so that a resync compares little, without I/O: a used disk its lineage,
 * and an incomplete disk its progress. Wherever these say nothing, all regions are compared.
 */
import type { FencingEpoch } from '@mycelium/interface'
import {
  type DiskEnd,
  DiskHistory,
  DiskMap,
  type DiskOrigin,
  REGION_BYTES,
} from '@mycelium/storage/core'

/** The checkpoint number that stands for all checkpoints of a lease. */
export const ALL_EPOCHS: number = Number.MAX_SAFE_INTEGER

/** The most leases in a lineage. It grows by one with each boot that no standby has followed. */
const LINEAGE_LEASES_MAX = 16

export interface ResyncLimits {
  /** The interval at which a resync stores its progress. Each time costs two syncs. */
  readonly progressMs: number
  /**
   * The least time for which a written region stays marked. Higher values make a resync compare
   * more. Lower values make a guest that rewrites the same regions wait for the bitmap more often.
   */
  readonly markedMs: number
  /** How many needless marks are kept, so that an idle guest causes no writes to the bitmap. */
  readonly staleRegionsMax: number
}

export const RESYNC_LIMITS: ResyncLimits = {
  progressMs: 2_000,
  markedMs: 3_000,
  staleRegionsMax: 4,
}

/** The checkpoints `from` to `end` of one lease. */
export interface LeaseSpan {
  readonly fencing: FencingEpoch
  readonly from: number
  /** The checkpoint with which the guest came here, or {@link ALL_EPOCHS} if it ran here. */
  readonly end: number
}

/** The checkpoints from which a used disk differs only in its marked regions, oldest first. */
export type Lineage = readonly LeaseSpan[]

/** Returns the lineage of a disk on which the guest starts under this lease. */
export function extendLineage(before: Lineage, fencing: FencingEpoch): Lineage {
  return [...before, { fencing, from: 0, end: ALL_EPOCHS }].slice(-LINEAGE_LEASES_MAX)
}

/** Returns the histories that a used disk can offer in place of those that ended with its host. */
export function historiesOf(lineage: Lineage, marks: DiskMap, sizeBytes: number): DiskHistory[] {
  return lineage.map(({ fencing, from, end }, index) => {
    const history = new DiskHistory(fencing, sizeBytes, from)
    history.complete(end)
    if (index < lineage.length - 1) return history
    // The marks do not say when a region was written, so they count as later than any checkpoint.
    for (const region of marks) history.written(region * REGION_BYTES, 1)
    return history
  })
}

/** The state of a disk whose resync may have been interrupted. */
export interface ResyncOrigin extends DiskOrigin {
  /**
   * Outside `later`, the disk equals the active host's as it was when this resync of the lease
   * began. The checkpoint alone says less, because none is taken while there is no standby.
   */
  readonly attempt?: number
}

export function unionOf(sizeBytes: number, ...maps: readonly Iterable<number>[]): DiskMap {
  const union = new DiskMap(sizeBytes, REGION_BYTES)
  for (const map of maps) for (const region of map) union.add(region * REGION_BYTES, 1)
  return union
}

/** How far the resync of an incomplete disk has come. */
export class ResyncProgress {
  readonly #start: ResyncOrigin
  readonly #sizeBytes: number
  #doneCount = 0

  /** @param start - its `later` are the regions to compare */
  constructor(start: ResyncOrigin, sizeBytes: number) {
    this.#start = start
    this.#sizeBytes = sizeBytes
  }

  /** Notes that the first `count` regions have been compared, and their differences written. */
  compared(count: number): void {
    this.#doneCount = count
  }

  get isDone(): boolean {
    return this.#doneCount >= this.#start.later.count
  }

  /** The state of the disk for a host that knows all writes of the lease. */
  get origin(): ResyncOrigin {
    const rest = [...this.#start.later].slice(this.#doneCount)
    return { ...this.#start, later: unionOf(this.#sizeBytes, rest) }
  }

  /**
   * Returns the state of the disk for an active host that knows these leases.
   *
   * @param received - the regions in which the disk may have got data since the start
   */
  originFor(ends: readonly DiskEnd[], received: DiskMap): ResyncOrigin | undefined {
    const { origin } = this
    const end = ends.find(({ fencing }) => fencing === origin.fencing)
    if (end?.epoch === ALL_EPOCHS) return origin
    // A host that has taken over lacks the writes after its checkpoint, which this disk may have.
    // A released version names no attempt, and no true checkpoint either.
    if (!end || origin.attempt === undefined || end.epoch <= origin.epoch) return undefined
    return { ...origin, later: unionOf(this.#sizeBytes, origin.later, received) }
  }
}
