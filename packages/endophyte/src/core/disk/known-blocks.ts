/** Decides which of the blocks that a guest has read may be referred to instead of sent. */
import type { MonotonicMs } from '@mycelium/interface'
import type { DiskWrite } from './disk-write.ts'

/** A read of whole blocks, with their digests. */
export interface DiskRead {
  readonly offset: number
  readonly length: number
  readonly digests: Uint8Array
}

/**
 * Returns the reads of a checkpoint whose content the disk also had at the previous one: those that
 * none of its writes touches.
 */
export function unwrittenReads(
  reads: readonly DiskRead[],
  writes: readonly DiskWrite[],
): readonly DiskRead[] {
  if (reads.length === 0 || writes.length === 0) return reads
  const byOffset = (one: DiskWrite, other: DiskWrite): number => one.offset - other.offset
  const sorted = writes.toSorted(byOffset)
  let next = 0
  let writtenEnd = 0
  return reads.toSorted(byOffset).filter(({ offset, length }) => {
    for (let write; (write = sorted[next]) && write.offset <= offset; next++) {
      writtenEnd = Math.max(writtenEnd, write.offset + write.length)
    }
    return writtenEnd <= offset && (sorted[next]?.offset ?? Infinity) >= offset + length
  })
}

/** How long a standby gets whole pages after its disk was slower than the link. */
const PLAIN_MS = 30_000
/** The reading time over which the disk is judged, so that one stall does not count. */
const JUDGED_MS = 1_000

/** Notices a standby that reads blocks from its disk more slowly than the link would bring them. */
export class ReferenceChoice {
  /** The most bytes per millisecond that a checkpoint has lately had on the link. */
  #linkRate = 0
  #read = { bytes: 0, ms: 0 }
  #plainUntil: MonotonicMs = -Infinity

  refersToBlocks(now: MonotonicMs): boolean {
    return now >= this.#plainUntil
  }

  /** Records a checkpoint: what it took on the link, and what the standby read for it. */
  arrived(
    sent: { readonly bytes: number; readonly ms: number },
    read: { readonly bytes: number; readonly ms: number },
    now: MonotonicMs,
  ): void {
    const rate = sent.bytes / Math.max(sent.ms - read.ms, 1)
    // A long checkpoint without references shows the link's rate, also if that has fallen.
    const isProof = !this.refersToBlocks(now) && sent.ms > JUDGED_MS / 20
    this.#linkRate = isProof ? rate : Math.max(this.#linkRate, rate)
    this.#read = { bytes: this.#read.bytes + read.bytes, ms: this.#read.ms + read.ms }
    if (this.#read.ms < JUDGED_MS) return
    if (2 * this.#read.bytes < this.#linkRate * this.#read.ms) this.#plainUntil = now + PLAIN_MS
    this.#read = { bytes: 0, ms: 0 }
  }
}
