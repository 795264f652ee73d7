/**
 * Reads the directories and symbolic links of ext4. Names are any bytes, so they are kept as
 * Latin-1 strings, which have one character for each byte.
 */
import { isUtf8 } from 'node:buffer'
import { BLOCK_BYTES } from '../constants.ts'
import { BackupFileSystemError } from '../errors.ts'
import { crc32c } from './checksum.ts'
import type { Inode } from './inode.ts'
import type { Reader } from './reader.ts'
import { expectSound } from './superblock.ts'

/** The most entries of one directory, and of one extracted tree. They are held in memory. */
export const ENTRIES_MAX: number = 2 ** 20
const HEADER_BYTES = 8
/** Where the unused entry begins that holds the checksum of a block of names. */
const TAIL = BLOCK_BYTES - 12

/** Returns a name or path as text that is safe to print. */
export function printable(name: string): string {
  const bytes = Buffer.from(name, 'latin1')
  if (isUtf8(bytes) && !/\p{Cc}/u.test(bytes.toString())) return bytes.toString()
  return name.replace(/[^ -~]/g, (byte) => `\\x${Buffer.from(byte, 'latin1').toString('hex')}`)
}

/** @throws {BackupFileSystemError} if `count` is above {@link ENTRIES_MAX} */
export function checkEntryCount(count: number): void {
  if (count <= ENTRIES_MAX) return
  throw new BackupFileSystemError('unsupported', `a directory holds over ${ENTRIES_MAX} files`)
}

/**
 * Returns the inode number for each name but `.` and `..`. The nodes of a hash tree look like
 * unused entries, so an indexed directory is read like any other.
 */
export async function readDirectory(reader: Reader, inode: Inode): Promise<Map<string, number>> {
  const entries = new Map<string, number>()
  const why = `the directory with inode ${inode.number} is broken`
  expectSound(inode.sizeBytes > 0 && inode.sizeBytes % BLOCK_BYTES === 0, why)
  for await (const { offset, bytes } of reader.content(inode)) {
    for (let start = 0; start < bytes.length; start += BLOCK_BYTES) {
      const block = bytes.subarray(start, start + BLOCK_BYTES)
      if (inode.seed !== undefined && !isIndexNode(block, offset + start))
        expectSound(
          crc32c(inode.seed, block.subarray(0, TAIL)) === block.readUInt32LE(TAIL + 8),
          why,
        )
      for (const [name, number] of entriesOf(block, why)) {
        if (name === '.' || name === '..') continue
        expectSound(/^[^/]+$/.test(name) && !name.includes('\0') && !entries.has(name), why)
        checkEntryCount(entries.set(name, number).size)
      }
    }
  }
  return entries
}

/** A node of a hash tree is covered by one entry: `..` in the root, and a blank one elsewhere. */
function isIndexNode(block: Buffer, offset: number): boolean {
  if (offset === 0) return block.readUInt16LE(16) === BLOCK_BYTES - 12
  return block.readUInt32LE(0) === 0 && block.readUInt16LE(4) === BLOCK_BYTES
}

function* entriesOf(block: Buffer, why: string): Generator<[string, number]> {
  for (let at = 0; at < BLOCK_BYTES;) {
    expectSound(at + HEADER_BYTES <= BLOCK_BYTES, why)
    const [number, next] = [block.readUInt32LE(at), at + block.readUInt16LE(at + 4)]
    const nameEnd = at + HEADER_BYTES + block.readUInt8(at + 6)
    expectSound(nameEnd <= next && next <= BLOCK_BYTES, why)
    if (number !== 0) yield [block.toString('latin1', at + HEADER_BYTES, nameEnd), number]
    at = next
  }
}

/** Returns the target of a symbolic link. */
export async function readLink(reader: Reader, inode: Inode): Promise<Buffer> {
  const why = `the link with inode ${inode.number} is broken`
  expectSound(inode.sizeBytes > 0 && inode.sizeBytes < BLOCK_BYTES, why)
  const target = Buffer.alloc(inode.sizeBytes)
  if (inode.sizeBytes < inode.root.length) inode.root.copy(target)
  else for await (const { bytes } of reader.content(inode)) bytes.copy(target)
  expectSound(!target.includes(0), why)
  return target
}
