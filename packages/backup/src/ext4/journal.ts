/**
 * Replays ext4's journal, jbd2, without writing. Its fields are big-endian. A transaction consists
 * of descriptor blocks, each followed by the blocks that it lists, of revoke blocks, and last of a
 * commit block.
 */
import { BLOCK_BYTES } from '../constants.ts'
import { BackupFileSystemError } from '../errors.ts'
import { crc32c, FIRST_SEED } from './checksum.ts'
import type { Overlay, Reader } from './reader.ts'
import { checkFeatures, expectSound } from './superblock.ts'

const MAGIC = 0xc03b3998
const TYPE = { descriptor: 1, commit: 2, superblock: 4, revoke: 5 }
const TAG = { escaped: 1, sameUuid: 2, last: 8 }
const INCOMPAT = { journal_incompat_revoke: 0x1, journal_64bit: 0x2, journal_checksum_v3: 0x10 }
const INCOMPAT_REFUSED = { journal_async_commit: 0x4, journal_checksum_v2: 0x8, fast_commit: 0x20 }
const HEADER_BYTES = 12
const UUID_BYTES = 16
/** The largest journal, which is 4 GiB. mke2fs chooses at most 1 GiB. */
const JOURNAL_BLOCKS_MAX = 2 ** 20
/** The most blocks that one transaction revokes. Only blocks of metadata are revoked. */
const REVOKED_MAX = 2 ** 23

interface Log {
  /** The place on the disk of each block of the ring, beginning with the oldest transaction. */
  readonly places: Float64Array
  readonly sequence: number
  readonly is64Bit: boolean
  readonly seed: number | undefined
}

/** The content that a transaction has for a block. It is read only when it is needed. */
class LoggedBlock {
  readonly #place: number
  readonly #isEscaped: boolean
  readonly #sum: { readonly seed: number; readonly value: number } | undefined

  constructor(place: number, isEscaped: boolean, sum?: { seed: number; value: number }) {
    this.#place = place
    this.#isEscaped = isEscaped
    this.#sum = sum
  }

  async read(reader: Reader): Promise<Buffer> {
    const bytes = await reader.readRaw(this.#place)
    const isWhole = !this.#sum || crc32c(this.#sum.seed, bytes) === this.#sum.value
    expectSound(isWhole, 'a block in the journal has a wrong checksum')
    // A block that begins like one of the journal's own is logged with zeroes there.
    if (this.#isEscaped) bytes.writeUInt32BE(MAGIC)
    return bytes
  }
}

/** Returns what the committed transactions in the journal with this inode have written. */
export async function replayJournal(reader: Reader, number: number): Promise<Overlay> {
  const overlay = new Map<number, LoggedBlock>()
  const log = await openLog(reader, number)
  let { sequence } = log
  const written: [number, LoggedBlock][] = []
  const revoked: number[] = []
  let isWhole = true
  for (let at = 0; at < log.places.length;) {
    const block = await reader.readRaw(log.places[at++] ?? 0)
    if (block.readUInt32BE(0) !== MAGIC || block.readUInt32BE(8) !== sequence) break
    const type = block.readUInt32BE(4)
    if (type === TYPE.commit) {
      // A torn commit block ends the log, as it does for the kernel.
      if (!hasChecksum(log, block, 0x10)) break
      expectSound(isWhole, `transaction ${sequence} of the journal has a wrong checksum`)
      for (const [target, logged] of written.splice(0)) overlay.set(target, logged)
      for (const target of revoked.splice(0)) overlay.delete(target)
      sequence = (sequence + 1) >>> 0
      continue
    }
    isWhole &&= hasChecksum(log, block, BLOCK_BYTES - 4)
    if (type === TYPE.descriptor) {
      for (const { target, isEscaped, sum } of tagsOf(log, block))
        written.push([target, new LoggedBlock(log.places[at++] ?? 0, isEscaped, sum)])
    } else if (type === TYPE.revoke) {
      const count = revoked.push(...revokedBy(log, block))
      expectSound(count <= REVOKED_MAX, 'the journal revokes too many blocks')
    } else break
  }
  return overlay
}

async function openLog(reader: Reader, number: number): Promise<Log> {
  if (number === 0) throw new BackupFileSystemError('unsupported', 'its journal is on another disk')
  const inode = await reader.inode(number)
  const blockCount = Math.floor(inode.sizeBytes / BLOCK_BYTES)
  if (blockCount > JOURNAL_BLOCKS_MAX)
    throw new BackupFileSystemError('unsupported', `its journal has ${inode.sizeBytes} bytes`)
  const all = new Float64Array(blockCount)
  for await (const { first, start, count } of reader.extents(inode))
    for (let at = 0; at < count && first + at < blockCount; at++) all[first + at] = start + at
  expectSound(blockCount > 0 && !all.includes(0), 'the journal has a hole')

  const header = await reader.readRaw(all[0] ?? 0)
  const u32 = (offset: number): number => header.readUInt32BE(offset)
  const why = 'the journal has a broken superblock'
  expectSound(u32(0x0) === MAGIC && u32(0x4) === TYPE.superblock && u32(0xc) === BLOCK_BYTES, why)
  // These are s_maxlen, s_first, s_start and s_feature_incompat. A start of 0 means an empty log.
  const [end, first, start, incompat] = [u32(0x10), u32(0x14), u32(0x1c), u32(0x28)]
  const hasSums = (incompat & INCOMPAT.journal_checksum_v3) !== 0
  expectSound(
    hasChecksum({ seed: hasSums ? FIRST_SEED : undefined }, header.subarray(0, 1_024), 0xfc),
    why,
  )
  const places = new Float64Array(start === 0 ? 0 : Math.max(Math.min(end, blockCount) - first, 0))
  if (start !== 0) {
    checkFeatures(incompat, { known: INCOMPAT, refused: INCOMPAT_REFUSED })
    expectSound(first > 0 && first <= start && start < end && end <= blockCount, why)
    places.set(all.subarray(start, end))
    places.set(all.subarray(first, start), end - start)
  }
  return {
    places,
    sequence: u32(0x18),
    is64Bit: (incompat & INCOMPAT.journal_64bit) !== 0,
    seed: hasSums ? crc32c(FIRST_SEED, header.subarray(0x30, 0x30 + UUID_BYTES)) : undefined,
  }
}

function hasChecksum({ seed }: Pick<Log, 'seed'>, block: Buffer, offset: number): boolean {
  if (seed === undefined) return true
  return crc32c(seed, Buffer.from(block).fill(0, offset, offset + 4)) === block.readUInt32BE(offset)
}

function* tagsOf({ seed, is64Bit }: Log, block: Buffer) {
  const plainBytes = is64Bit ? 12 : 8
  const [tagBytes, end] = seed === undefined ? [plainBytes, BLOCK_BYTES] : [16, BLOCK_BYTES - 4]
  // The checksum of a logged block begins with the number of its transaction.
  const ownSeed = seed === undefined ? undefined : crc32c(seed, block.subarray(8, HEADER_BYTES))
  for (let at = HEADER_BYTES; at + tagBytes <= end;) {
    const flags = block.readUInt16BE(at + 6)
    yield {
      target: block.readUInt32BE(at) + (is64Bit ? block.readUInt32BE(at + 8) * 2 ** 32 : 0),
      isEscaped: (flags & TAG.escaped) !== 0,
      sum:
        ownSeed === undefined ? undefined : { seed: ownSeed, value: block.readUInt32BE(at + 12) },
    }
    if (flags & TAG.last) return
    at += tagBytes + (flags & TAG.sameUuid ? 0 : UUID_BYTES)
  }
}

function* revokedBy({ is64Bit }: Log, block: Buffer): Generator<number> {
  const end = Math.min(block.readUInt32BE(HEADER_BYTES), BLOCK_BYTES) // r_count
  const recordBytes = is64Bit ? 8 : 4
  for (let at = HEADER_BYTES + 4; at + recordBytes <= end; at += recordBytes)
    yield is64Bit ? Number(block.readBigUInt64BE(at)) : block.readUInt32BE(at)
}
