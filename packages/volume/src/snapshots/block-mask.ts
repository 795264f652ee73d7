/** Sets of blocks within one chunk, as masks with a bit for each block, lowest first. */
import { BLOCK_BYTES, CHUNK_BYTES } from '../constants.ts'

const CHUNK_BLOCKS = CHUNK_BYTES / BLOCK_BYTES
export const WHOLE_CHUNK: number = 2 ** CHUNK_BLOCKS - 1

/** Some blocks of a chunk. */
export interface ChunkPart {
  readonly chunk: number
  readonly mask: number
}

/** Adjacent blocks of a volume, in bytes. */
export interface Run {
  readonly offset: number
  readonly length: number
}

export const chunkOf = (offset: number): number => Math.floor(offset / CHUNK_BYTES)

/** Returns the chunks that overlap a run. */
export function chunksOf({ offset, length }: Run): number[] {
  const chunks: number[] = []
  for (let at = chunkOf(offset); at * CHUNK_BYTES < offset + length; at++) chunks.push(at)
  return chunks
}

/** Returns the blocks of a chunk that lie in a run. */
export function maskOf(chunk: number, { offset, length }: Run): number {
  const below = (at: number): number =>
    (1 << Math.min(CHUNK_BLOCKS, Math.max(0, at / BLOCK_BYTES - chunk * CHUNK_BLOCKS))) - 1
  return below(offset + length) - below(offset)
}

/** Returns the runs of a part, in ascending order. */
export function runsOf({ chunk, mask }: ChunkPart): readonly Run[] {
  const runs: Run[] = []
  for (let at = 0; mask >> at !== 0; at++) {
    const first = at
    while ((mask >> at) & 1) at++
    const offset = chunk * CHUNK_BYTES + first * BLOCK_BYTES
    if (at > first) runs.push({ offset, length: (at - first) * BLOCK_BYTES })
  }
  return runs
}
