/** Reads MBR and GPT (UEFI, 5.3) partition tables, and numbers partitions as Linux does. */
import { viewOf } from '@mycelium/interface/bytes'
import { findMark } from './marks.ts'

/** Reads a range of a disk. Bytes beyond its end are zero. */
export type ReadDisk = (at: number, bytes: number) => Uint8Array

export interface Partition {
  readonly number: number
  /** The type in an MBR, or the first 32 bits of the type's GUID in a GPT. */
  readonly type: number
  /** The offset in bytes. */
  readonly start: number
  readonly bytes: number
}

/** The most partitions that Linux supports on one disk. */
const PARTITIONS_MAX = 255
/** The sector size of a guest's disk. */
export const SECTOR_BYTES = 512
const GPT_ENTRY_BYTES = 128
const TYPE_GPT = 0xee
const TYPES_EXTENDED: readonly number[] = [0x05, 0x0f, 0x85]
const FIRST_LOGICAL = 5

export function readPartitions(read: ReadDisk): readonly Partition[] {
  const entries = readMbr(read, 0)
  if (entries.some(({ type }) => type === TYPE_GPT)) return readGpt(read)
  const extended = entries.find(isExtended)
  const logical = extended ? readLogical(read, extended.start) : []
  return [...entries.filter((one) => !isExtended(one)), ...logical]
}

function isExtended({ type }: Partition): boolean {
  return TYPES_EXTENDED.includes(type)
}

function readMbr(read: ReadDisk, start: number): readonly Partition[] {
  const view = viewOf(read(start, SECTOR_BYTES))
  const offsets = [446, 462, 478, 494]
  // FAT and NTFS boot sectors have the same signature, but code in place of the boot flags.
  const hasFlags = start > 0 || offsets.every((at) => (view.getUint8(at) & 0x7f) === 0)
  if (view.getUint16(510) !== 0x55aa || !hasFlags) return []
  return offsets
    .map((at, index) => ({
      number: index + 1,
      type: view.getUint8(at + 4),
      start: view.getUint32(at + 8, true) * SECTOR_BYTES,
      bytes: view.getUint32(at + 12, true) * SECTOR_BYTES,
    }))
    .filter(({ bytes }) => bytes > 0)
}

/**
 * Follows the chain of extended boot records. Each gives its partition's offset relative to itself,
 * and the next record's relative to the first.
 */
function readLogical(read: ReadDisk, first: number): readonly Partition[] {
  const found: Partition[] = []
  const seen = new Set<number>()
  for (let at = first; !seen.has(at) && seen.size < PARTITIONS_MAX;) {
    seen.add(at)
    const entries = readMbr(read, at)
    for (const { type, start, bytes } of entries.filter((one) => !isExtended(one))) {
      found.push({ number: FIRST_LOGICAL + found.length, type, start: at + start, bytes })
    }
    at = first + (entries.find(isExtended)?.start ?? 0)
  }
  return found.filter(({ number }) => number <= PARTITIONS_MAX)
}

function readGpt(read: ReadDisk): readonly Partition[] {
  const header = read(SECTOR_BYTES, SECTOR_BYTES)
  if (findMark(header, [['GPT', 0, 'EFI PART']]) === undefined) return []
  const offsetIn = (bytes: Uint8Array, at: number): number => {
    return Number(viewOf(bytes).getBigUint64(at, true)) * SECTOR_BYTES
  }
  const count = Math.min(viewOf(header).getUint32(80, true), PARTITIONS_MAX)
  const table = read(offsetIn(header, 72), count * GPT_ENTRY_BYTES)
  return Array.from({ length: count }).flatMap((_unused, index) => {
    const entry = table.subarray(index * GPT_ENTRY_BYTES)
    const start = offsetIn(entry, 32)
    const bytes = offsetIn(entry, 40) + SECTOR_BYTES - start
    const hasType = entry.subarray(0, 16).some((byte) => byte !== 0)
    const type = viewOf(entry).getUint32(0, true)
    return hasType && bytes > 0 ? [{ number: index + 1, type, start, bytes }] : []
  })
}
