/** Decodes an inode of ext4. */
import type { UnixMs } from '@mycelium/interface'
import type { FileEntry } from '../types.ts'
import { crc32c } from './checksum.ts'
import { expectSound } from './superblock.ts'

const KINDS: Readonly<Record<number, FileEntry['kind']>> = { 4: 'directory', 8: 'file', 10: 'link' }
const FLAG_EXTENTS = 0x80000
/** The size of the fields that every inode has. `i_extra_isize` says how many more follow. */
const BASE_BYTES = 128
/** An extent tree addresses 2^32 blocks. */
const FILE_BYTES_MAX = 2 ** 44

export interface Inode extends Omit<FileEntry, 'name'> {
  readonly number: number
  readonly mode: number
  readonly uid: number
  readonly gid: number
  readonly accessTime: UnixMs
  readonly hasExtents: boolean
  /** The root of its extent tree, or the target of a short link (`i_block`). */
  readonly root: Buffer
  /** The seed of the checksums of its extent and directory blocks, if they have any. */
  readonly seed: number | undefined
}

export function parseInode(number: number, bytes: Buffer, diskSeed: number | undefined): Inode {
  const u16 = (offset: number): number => bytes.readUInt16LE(offset)
  const end = bytes.length > BASE_BYTES ? BASE_BYTES + u16(0x80) : BASE_BYTES
  expectSound(end <= bytes.length, `inode ${number} is too long`)
  let seed: number | undefined
  if (diskSeed !== undefined) {
    const identity = Buffer.alloc(8)
    identity.writeUInt32LE(number)
    bytes.copy(identity, 4, 0x64, 0x68) // i_generation
    seed = crc32c(diskSeed, identity)
    const hasHighHalf = end >= 0x84
    const blanked = Buffer.from(bytes).fill(0, 0x7c, 0x7e)
    const sum = crc32c(seed, hasHighHalf ? blanked.fill(0, 0x82, 0x84) : blanked)
    const isWhole = (sum & 0xffff) === u16(0x7c) && (!hasHighHalf || sum >>> 16 === u16(0x82))
    expectSound(isWhole, `inode ${number} has a wrong checksum`)
  }
  expectSound(u16(0x1a) > 0, `inode ${number} is deleted`) // i_links_count
  const sizeBytes = bytes.readUInt32LE(0x4) + bytes.readUInt32LE(0x6c) * 2 ** 32
  expectSound(sizeBytes < FILE_BYTES_MAX, `inode ${number} has an impossible size`)
  // The extra field of a time has two more bits of its seconds, and then its nanoseconds.
  const timeAt = (offset: number, extraOffset: number): UnixMs => {
    const extra = extraOffset + 4 <= end ? bytes.readUInt32LE(extraOffset) : 0
    const seconds = bytes.readInt32LE(offset) + (extra & 3) * 2 ** 32
    return seconds * 1_000 + Math.floor((extra >>> 2) / 1e6)
  }
  return {
    number,
    kind: KINDS[u16(0x0) >>> 12] ?? 'other',
    mode: u16(0x0),
    uid: u16(0x2) + u16(0x78) * 2 ** 16,
    gid: u16(0x18) + u16(0x7a) * 2 ** 16,
    sizeBytes,
    time: timeAt(0x10, 0x88),
    accessTime: timeAt(0x8, 0x8c),
    hasExtents: (bytes.readUInt32LE(0x20) & FLAG_EXTENTS) !== 0,
    root: Buffer.from(bytes.subarray(0x28, 0x64)),
    seed,
  }
}
