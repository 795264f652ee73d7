import { setImmediate as nextTurn } from 'node:timers/promises'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { BLOCK_BYTES } from '../constants.ts'
import { BackupFileSystemError } from '../errors.ts'
import { crc32c } from './checksum.ts'
import { type Inode, parseInode } from './inode.ts'
import { expectSound, type Superblock } from './superblock.ts'

const EXTENT_MAGIC = 0xf30a
/** The size of the header and of each entry of a node of an extent tree. */
const ENTRY_BYTES = 12
const DEPTH_MAX = 5
/** A length above this marks an extent that is allocated but unwritten, and reads as zeroes. */
const EXTENT_BLOCKS_MAX = 32_768
/** The most blocks of one read, which is 4 MiB. A backup downloads its blobs in parallel. */
const READ_BLOCKS_MAX = 1_024
/** The number of reads after which timers get a turn, even if the volume answers from memory. */
const READS_PER_TURN = 64

/** The blocks of which the journal has a newer content than the disk. */
export type Overlay = ReadonlyMap<number, { read(reader: Reader): Promise<Buffer> }>

export interface Disk {
  readonly volume: BlockVolume
  readonly superblock: Superblock
  readonly overlay: Overlay
}

/** A run of `count` blocks, which begins at `first` in its file and at `start` on the disk. */
export interface Extent {
  readonly first: number
  readonly start: number
  readonly count: number
}

/**
 * Reads blocks, inodes and content for one operation, which reads each file at most once. Files
 * share no blocks, so it fails once they add up to more than the disk. That bounds the work that a
 * crafted disk can cause.
 */
export class Reader {
  readonly #disk: Disk
  readonly #options: AbortOptions
  readonly #blockCount: number
  #claimedCount = 0
  #readCount = 0
  /** The group whose inode was read last, and where its inode table is. */
  #table = { group: -1, start: 0 }

  constructor(disk: Disk, { signal }: AbortOptions) {
    this.#disk = disk
    this.#options = signal ? { signal } : {}
    this.#blockCount = Math.min(disk.superblock.blockCount, disk.volume.sizeBytes / BLOCK_BYTES)
  }

  /** Reads blocks as they are on the disk, without the journal. */
  async readRaw(start: number, count = 1): Promise<Buffer> {
    expectSound(start + count <= this.#blockCount, `block ${start} is beyond the end of the disk`)
    if (++this.#readCount % READS_PER_TURN === 0) await nextTurn()
    this.#options.signal?.throwIfAborted()
    const bytes = Buffer.alloc(count * BLOCK_BYTES)
    await this.#disk.volume.read(start * BLOCK_BYTES, bytes, this.#options)
    return bytes
  }

  async read(start: number, count = 1): Promise<Buffer> {
    const bytes = await this.readRaw(start, count)
    for (let at = 0; at < count; at++) {
      const newer = this.#disk.overlay.get(start + at)
      if (newer) bytes.set(await newer.read(this), at * BLOCK_BYTES)
    }
    return bytes
  }

  async inode(number: number): Promise<Inode> {
    const { inodeCount, inodesPerGroup, inodeBytes, seed } = this.#disk.superblock
    expectSound(number >= 1 && number <= inodeCount, `there is no inode ${number}`)
    const start = await this.#tableOf(Math.floor((number - 1) / inodesPerGroup))
    const offset = ((number - 1) % inodesPerGroup) * inodeBytes
    const block = await this.read(start + Math.floor(offset / BLOCK_BYTES))
    return parseInode(number, block.subarray(offset % BLOCK_BYTES).subarray(0, inodeBytes), seed)
  }

  /** Yields the content of an inode in ascending order, without its holes. */
  async *content(inode: Inode): AsyncGenerator<{ offset: number; bytes: Buffer }> {
    for await (const { first, start, count } of this.extents(inode)) {
      const usedCount = Math.min(count, Math.ceil(inode.sizeBytes / BLOCK_BYTES) - first)
      for (let at = 0; at < usedCount; at += READ_BLOCKS_MAX) {
        const bytes = await this.read(start + at, Math.min(usedCount - at, READ_BLOCKS_MAX))
        const offset = (first + at) * BLOCK_BYTES
        yield { offset, bytes: bytes.subarray(0, inode.sizeBytes - offset) }
      }
    }
  }

  /** Yields the written extents of an inode in ascending order. */
  async *extents(inode: Inode): AsyncGenerator<Extent> {
    if (inode.sizeBytes === 0) return
    if (!inode.hasExtents)
      throw new BackupFileSystemError('unsupported', `inode ${inode.number} has no extent tree`)
    const depth = Math.min(inode.root.readUInt16LE(6), DEPTH_MAX)
    yield* this.#walk(inode.root, depth, { inode, end: 0, nodes: new Set() })
  }

  async *#walk(
    node: Buffer,
    depth: number,
    tree: { readonly inode: Inode; end: number; readonly nodes: Set<number> },
  ): AsyncGenerator<Extent> {
    const { inode, nodes } = tree
    const why = `inode ${inode.number} has a broken extent tree`
    const u16 = (offset: number): number => node.readUInt16LE(offset)
    // The header has eh_magic, eh_entries, eh_max and eh_depth. A checksum follows the entries.
    const [end, tail] = [(1 + u16(2)) * ENTRY_BYTES, (1 + u16(4)) * ENTRY_BYTES]
    expectSound(u16(0) === EXTENT_MAGIC && u16(6) === depth, why)
    expectSound(end <= tail && tail <= node.length, why)
    if (node !== inode.root && inode.seed !== undefined)
      expectSound(crc32c(inode.seed, node.subarray(0, tail)) === node.readUInt32LE(tail), why)
    for (let at = ENTRY_BYTES; at < end; at += ENTRY_BYTES) {
      if (depth > 0) {
        const child = node.readUIntLE(at + 4, 6)
        expectSound(!nodes.has(child), why)
        nodes.add(child)
        this.#claim(1)
        yield* this.#walk(await this.read(child), depth - 1, tree)
        continue
      }
      const [first, length] = [node.readUInt32LE(at), u16(at + 4)]
      const count = length > EXTENT_BLOCKS_MAX ? length - EXTENT_BLOCKS_MAX : length
      expectSound(count > 0 && first >= tree.end, why)
      tree.end = first + count
      this.#claim(count)
      const start = u16(at + 6) * 2 ** 32 + node.readUInt32LE(at + 8)
      if (count === length) yield { first, start, count }
    }
  }

  #claim(count: number): void {
    this.#claimedCount += count
    expectSound(this.#claimedCount <= this.#blockCount, 'its files have more blocks than the disk')
  }

  /** A wrong descriptor needs no check of its own, since an inode's checksum covers its number. */
  async #tableOf(group: number): Promise<number> {
    if (this.#table.group === group) return this.#table.start
    const { superblock } = this.#disk
    const offset = group * superblock.descriptorBytes
    const block = await this.read(superblock.descriptorBlockOf(Math.floor(offset / BLOCK_BYTES)))
    const descriptor = block.subarray(offset % BLOCK_BYTES)
    const high = superblock.descriptorBytes > 32 ? descriptor.readUInt32LE(0x28) : 0
    this.#table = { group, start: high * 2 ** 32 + descriptor.readUInt32LE(0x8) } // bg_inode_table
    return this.#table.start
  }
}
