/** Measures disk writes and splits them into batches of bounded size. */
import type { DiskWrite } from '@mycelium/storage/core'

export type { DiskWrite }

/** The place of a snapshot among the writes of a checkpoint. */
export interface SnapshotMark {
  readonly name: string
  /** How many of the writes it includes. */
  readonly writeCount: number
}

/** Returns the most bytes that a write takes in memory or in a message. */
export function costOf({ bytes }: DiskWrite): number {
  return WRITE_HEAD_BYTES + (bytes?.length ?? 0)
}

/** The size of a write's header, which holds its offset, length and kind. */
export const WRITE_HEAD_BYTES = 16

/** The maximum size of a batch, and the block size of the disk. */
interface GroupLimits {
  /** The limit must fit at least one header and one block. */
  readonly bytesMax: number
  readonly blockBytes: number
}

/** Splits writes into batches of at most `bytesMax`. Long writes are cut at block boundaries. */
export function* groupWrites(
  writes: readonly DiskWrite[],
  { bytesMax, blockBytes }: GroupLimits,
): Generator<readonly DiskWrite[], void, undefined> {
  let group: DiskWrite[] = []
  let room = bytesMax
  for (const write of writes) {
    let rest = write
    while (costOf(rest) > room) {
      const { offset, length, bytes = new Uint8Array() } = rest
      const space = room - WRITE_HEAD_BYTES
      const part = space - (space % blockBytes)
      if (part > 0 && bytes.length > 0) {
        group.push({ offset, length: part, bytes: bytes.subarray(0, part) })
        rest = { offset: offset + part, length: length - part, bytes: bytes.subarray(part) }
      }
      yield group
      group = []
      room = bytesMax
    }
    group.push(rest)
    room -= costOf(rest)
  }
  if (group.length > 0) yield group
}
