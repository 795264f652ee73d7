/** Splits disks into chunks, the unit in which they are hashed, compared and sent. */
import { hash } from 'node:crypto'
import type { BlockVolume } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { type DiskWrite, REGION_BYTES } from './core/disk-history/disk-history.ts'
import type { DiskMap } from './core/disk-history/disk-map.ts'
import { SUM_BYTES } from './constants.ts'

/**
 * The size of a chunk. Larger chunks need fewer hashes and messages; smaller ones resend less when
 * one block differs.
 */
export const CHUNK_BYTES: number = 64 * 1024
const CHUNKS_PER_REGION: number = REGION_BYTES / CHUNK_BYTES
/** How many chunks are read, compared and sent together. With headers, they fit in one message. */
const GROUP_CHUNKS = 15

/** Yields the numbers of the chunks in these regions, in ascending order. */
export function* chunksOf(regions: DiskMap, sizeBytes: number): Generator<number, void, undefined> {
  checkType('regions', regions, 'iterable')
  checkType('sizeBytes', sizeBytes, 'number')
  const end = Math.ceil(sizeBytes / CHUNK_BYTES)
  for (const region of regions) {
    const first = region * CHUNKS_PER_REGION
    for (let chunk = first; chunk < Math.min(first + CHUNKS_PER_REGION, end); chunk++) yield chunk
  }
}

/** Splits chunk numbers into groups that each fit in one message. */
export function* groupChunks(
  chunks: Iterable<number>,
): Generator<readonly number[], void, undefined> {
  checkType('chunks', chunks, 'iterable')
  let group: number[] = []
  for (const chunk of chunks) {
    group.push(chunk)
    if (group.length < GROUP_CHUNKS) continue
    yield group
    group = []
  }
  if (group.length > 0) yield group
}

const ZEROES: Buffer = Buffer.alloc(CHUNK_BYTES)

/** Reads the current content of chunks. A chunk of zeroes has no `bytes`. */
export async function readChunks(
  volume: Pick<BlockVolume, 'sizeBytes' | 'read' | 'extents'>,
  chunks: readonly number[],
): Promise<readonly DiskWrite[]> {
  checkType('volume', volume, ['read', 'extents'])
  checkType('chunks', chunks, 'array')
  for (const chunk of chunks) checkType('a chunk', chunk, 'number')
  return await Promise.all(chunks.map((chunk) => readUnlessEmpty(volume, chunk)))
}

async function readUnlessEmpty(
  volume: Parameters<typeof readChunks>[0],
  chunk: number,
): Promise<DiskWrite> {
  const offset = chunk * CHUNK_BYTES
  const length = Math.min(CHUNK_BYTES, volume.sizeBytes - offset)
  const [extent] = await volume.extents(offset, length)
  if (extent && extent.kind !== 'data' && extent.length >= length) return { offset, length }
  return await readChunk(volume, { offset, length })
}

/** Reads a chunk from the disk, whatever its extents say, because zeroes can be damaged too. */
export async function readChunk(
  volume: Pick<BlockVolume, 'read'>,
  { offset, length }: DiskWrite,
): Promise<DiskWrite> {
  const bytes = Buffer.allocUnsafeSlow(length)
  await volume.read(offset, bytes)
  return bytes.equals(ZEROES.subarray(0, length)) ? { offset, length } : { offset, length, bytes }
}

/**
 * Returns a chunk's truncated hash. Hosts trust each other, so it only has to make accidental
 * collisions unlikely.
 */
export function sumOfChunk(chunk: DiskWrite): Uint8Array {
  checkFields('chunk', chunk, { bytes: 'bytes?' })
  const { bytes } = chunk
  const sum = new Uint8Array(SUM_BYTES)
  return bytes ? hash('sha256', bytes, 'buffer').subarray(0, SUM_BYTES) : sum
}
