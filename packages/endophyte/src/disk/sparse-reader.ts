import type { BlockVolume } from '@mycelium/interface'
import { CHUNK_BYTES, readChunks } from '@mycelium/storage'
import type { DiskWrite } from '../core/disk/disk-write.ts'

/** How far ahead one extent query looks. */
const AHEAD_BYTES = 64 * 2 ** 20

export type ReadableVolume = Pick<BlockVolume, 'sizeBytes' | 'read' | 'extents'>

export type ChunkReader = (chunks: readonly number[]) => Promise<readonly DiskWrite[]>

/**
 * Returns a `readChunks` for one ascending pass, which needs only one extent query for a long run
 * of empty chunks. It may miss writes made during the pass.
 */
export function sparseReader(volume: ReadableVolume): ChunkReader {
  let run = { end: 0, isEmpty: false }
  let hadData = false
  return async (chunks) => {
    const [first = 0, last = 0] = [chunks[0], chunks.at(-1)]
    const start = first * CHUNK_BYTES
    if (start >= run.end && !hadData) {
      const [extent] = await volume.extents(start, Math.min(AHEAD_BYTES, volume.sizeBytes - start))
      run = { end: start + (extent?.length ?? 0), isEmpty: extent?.kind !== 'data' }
    }
    if (run.isEmpty && (last + 1) * CHUNK_BYTES <= run.end) {
      return chunks.map((chunk) => ({ offset: chunk * CHUNK_BYTES, length: CHUNK_BYTES }))
    }
    const found = await readChunks(volume, chunks)
    hadData = found.some(({ bytes }) => bytes !== undefined)
    return found
  }
}
