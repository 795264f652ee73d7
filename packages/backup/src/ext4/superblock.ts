/**
 * The superblock of ext4. Offsets in this directory are those of the kernel's
 * Documentation/filesystems/ext4, and comments give the fields' names there.
 */
import { BLOCK_BYTES } from '../constants.ts'
import { BackupFileSystemError } from '../errors.ts'
import { crc32c, FIRST_SEED } from './checksum.ts'

const MAGIC = 0xef53
const COMPAT_SPARSE_SUPER2 = 0x200
const RO_COMPAT = { sparse_super: 0x1, metadata_csum: 0x400 }
/** The incompatible features that are implemented, or that make no difference to a reader. */
const INCOMPAT = {
  ...{ filetype: 0x2, needs_recovery: 0x4, meta_bg: 0x10, extent: 0x40, '64bit': 0x80 },
  ...{ mmp: 0x100, flex_bg: 0x200, ea_inode: 0x400, metadata_csum_seed: 0x2000, large_dir: 0x4000 },
}
const INCOMPAT_REFUSED = {
  ...{ compression: 0x1, journal_dev: 0x8, dirdata: 0x1000, inline_data: 0x8000 },
  ...{ encrypt: 0x10000, casefold: 0x20000 },
}

export interface Superblock {
  readonly blockCount: number
  readonly inodeCount: number
  readonly inodesPerGroup: number
  readonly inodeBytes: number
  readonly descriptorBytes: number
  /** The seed of the checksums of metadata, if it has any. */
  readonly seed: number | undefined
  /** The inode of the journal, if that must be replayed. */
  readonly journal: number | undefined
  /** Returns where the block of group descriptors with this index is. */
  descriptorBlockOf(index: number): number
}

/** @throws {BackupFileSystemError} unless `condition` holds */
export function expectSound(condition: boolean, why: string): asserts condition {
  if (!condition) throw new BackupFileSystemError('damaged', why)
}

/** @throws {BackupFileSystemError} if `bits` has a feature that is not in `known` */
export function checkFeatures(
  bits: number,
  features: Readonly<Record<'known' | 'refused', Readonly<Record<string, number>>>>,
): void {
  const others = Object.values(features.known).reduce((rest, bit) => rest & ~bit, bits) >>> 0
  if (others === 0) return
  const names = Object.entries(features.refused).flatMap(([name, bit]) =>
    others & bit ? name : [],
  )
  const what = names.join(', ') || `the unknown features 0x${others.toString(16)}`
  throw new BackupFileSystemError('unsupported', `it uses ${what}`)
}

/** @param block - the first block of the disk */
export function parseSuperblock(block: Buffer): Superblock {
  const bytes = block.subarray(1_024, 2_048)
  const u32 = (offset: number): number => bytes.readUInt32LE(offset)
  if (bytes.readUInt16LE(0x38) !== MAGIC)
    throw new BackupFileSystemError('unsupported', 'the disk does not begin with ext4')
  const [incompat, roCompat] = [u32(0x60), u32(0x64)]
  const hasSums = (roCompat & RO_COMPAT.metadata_csum) !== 0
  const isWhole = !hasSums || crc32c(FIRST_SEED, bytes.subarray(0, 0x3fc)) === u32(0x3fc)
  expectSound(isWhole, 'the superblock has a wrong checksum')
  checkFeatures(incompat, { known: INCOMPAT, refused: INCOMPAT_REFUSED })
  const blockBytes = 1_024 * 2 ** u32(0x18) // s_log_block_size
  if (blockBytes !== BLOCK_BYTES)
    throw new BackupFileSystemError('unsupported', `it has blocks of ${blockBytes} bytes`)

  const is64Bit = (incompat & INCOMPAT['64bit']) !== 0
  const inodeBytes = bytes.readUInt16LE(0x58) // s_inode_size
  const descriptorBytes = is64Bit ? bytes.readUInt16LE(0xfe) : 32 // s_desc_size
  const [blocksPerGroup, inodesPerGroup] = [u32(0x20), u32(0x28)]
  const fits = (size: number, min: number): boolean => size >= min && BLOCK_BYTES % size === 0
  expectSound(
    fits(inodeBytes, 128) && fits(descriptorBytes, 32) && blocksPerGroup > 0 && inodesPerGroup > 0,
    'the superblock has impossible sizes',
  )
  const uuid = bytes.subarray(0x68, 0x78)
  const seed = incompat & INCOMPAT.metadata_csum_seed ? u32(0x270) : crc32c(FIRST_SEED, uuid)
  // This is asked only about even groups, and sparse_super has its copies in odd ones.
  const hasSuperblock = (group: number): boolean =>
    u32(0x5c) & COMPAT_SPARSE_SUPER2
      ? [0, u32(0x24c), u32(0x250)].includes(group) // s_backup_bgs
      : group === 0 || (roCompat & RO_COMPAT.sparse_super) === 0
  return {
    ...{ inodeCount: u32(0x0), inodesPerGroup, inodeBytes, descriptorBytes },
    blockCount: u32(0x4) + (is64Bit ? u32(0x150) * 2 ** 32 : 0),
    seed: hasSums ? seed : undefined,
    journal: incompat & INCOMPAT.needs_recovery ? u32(0xe0) : undefined,
    descriptorBlockOf: (index) => {
      // From s_first_meta_bg on, each block is in the first of the groups that it describes.
      if ((incompat & INCOMPAT.meta_bg) === 0 || index < u32(0x104)) return 1 + index
      const group = index * (BLOCK_BYTES / descriptorBytes)
      return group * blocksPerGroup + (hasSuperblock(group) ? 1 : 0)
    },
  }
}
