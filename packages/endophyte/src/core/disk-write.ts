import type { DiskWrite } from '@mycelium/storage/core'

export type { DiskWrite }

/** What a write takes in memory and in messages, at most. */
export function costOf({ bytes }: DiskWrite): number {
  return WRITE_HEAD_BYTES + (bytes?.length ?? 0)
}

/** Offset, length and kind of a write. */
export const WRITE_HEAD_BYTES = 16

/** How much a group may take, and the blocks in which a disk is written. */
interface GroupLimits {
  /** At least a head and a block. */
  readonly bytesMax: number
  readonly blockBytes: number
}

/**
 * The same writes in groups that take at most `bytesMax` each; those that are longer come in parts,
 * of whole blocks.
 */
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
