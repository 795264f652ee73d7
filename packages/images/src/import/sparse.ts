/** Reads and writes files that are mostly zeros, without spending time or space on the zeros. */
import { constants } from 'node:fs'
import { copyFile, type FileHandle, open, realpath, stat } from 'node:fs/promises'
import { writeAll } from '@mycelium/disk'
import type { AbortOptions } from '@mycelium/interface'
import type { FilePiece } from '../core/sparse-file.ts'
import { runTool } from '../guest/tools.ts'
import { CHUNK_BYTES, readPart } from './file-part.ts'

/** The content of a file in order. A number stands for that many zeros. */
export type SparseChunks = AsyncIterable<Uint8Array | number>

/** The granularity of the holes that zeros leave in a file. */
export const PIECE_BYTES = 65_536
/** Reading fewer zeros than this takes no longer than starting a program that finds them. */
const HOLES_BYTES_MIN = 33_554_432
/** The largest map of holes, which has room for 250,000. A file with more is read in full. */
const MAP_BYTES_MAX = 67_108_864

interface Range {
  readonly start: number
  readonly length: number
}

/** Returns the size of a file without its holes. */
export async function storedBytesOf(path: string): Promise<number> {
  const { size, blocks } = await stat(path)
  return Math.min(size, blocks * 512)
}

/** Reads a file in chunks that start at multiples of `chunkBytes`. None holds only zeros. */
export async function* readSparse(
  path: string,
  { chunkBytes = CHUNK_BYTES, ...options }: AbortOptions & { readonly chunkBytes?: number } = {},
): SparseChunks {
  const { size } = await stat(path)
  const zeros = Buffer.alloc(chunkBytes)
  let [at, done] = [0, 0]
  for (const { start, length } of await findData(path, size, options)) {
    at = Math.max(at, start - (start % chunkBytes))
    const end = Math.min(size, Math.ceil((start + length) / chunkBytes) * chunkBytes)
    if (at >= end) continue
    for await (const chunk of readPart({ path, start: at, bytes: end - at }, chunkBytes)) {
      options.signal?.throwIfAborted()
      if (!zeros.subarray(0, chunk.length).equals(chunk)) {
        if (at > done) yield at - done
        yield chunk
        done = at + chunk.length
      }
      at += chunk.length
    }
  }
  if (size > done) yield size - done
}

/**
 * Returns the ranges that may hold data. Node has no SEEK_DATA, so `qemu-img` finds them if it is
 * installed. It interprets nothing in a file that it is told is raw.
 */
async function findData(path: string, size: number, options: AbortOptions): Promise<Range[]> {
  const whole = [{ start: 0, length: size }]
  if (size - (await storedBytesOf(path)) < HOLES_BYTES_MIN) return whole
  // A path such as /dev/stdin would be another file in another process.
  const real = await realpath(path).catch(() => undefined)
  if (real === undefined) return whole
  const args = ['map', '--output=json', '-f', 'raw', real]
  const map = await runTool('qemu-img', args, { ...options, outputBytesMax: MAP_BYTES_MAX })
  if (map.exitCode !== 0) return whole
  return (JSON.parse(map.output) as (Range & { zero: boolean })[]).filter(({ zero }) => !zero)
}

/**
 * Writes a piece into a new file, except for its blocks of zeros.
 * @returns the number of bytes written
 */
export async function writePiece(file: FileHandle, { at, bytes }: FilePiece): Promise<number> {
  let written = 0
  for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
    const block = bytes.subarray(start, start + PIECE_BYTES)
    // Each byte equals its successor, and the first is zero.
    if (block[0] === 0 && Buffer.compare(block.subarray(1), block.subarray(0, -1)) === 0) continue
    await writeAll(file, block, at + start)
    written += block.length
  }
  return written
}

/**
 * Creates a file with holes in place of zeros.
 * @param count - is told the length of each chunk and how much of it was stored, and may throw
 */
export async function writeSparse(
  path: string,
  chunks: SparseChunks,
  count?: (bytes: number, storedBytes: number) => void,
): Promise<void> {
  await using file = await open(path, 'wx')
  let at = 0
  for await (const chunk of chunks) {
    const isHole = typeof chunk === 'number'
    const storedBytes = isHole ? 0 : await writePiece(file, { at, bytes: chunk })
    const bytes = isHole ? chunk : chunk.length
    count?.(bytes, storedBytes)
    at += bytes
  }
  await file.truncate(at)
}

/** Copies a file to a new one, which shares its blocks if possible, and has holes otherwise. */
export async function copySparse(
  { from, to }: { readonly from: string; readonly to: string },
  options: AbortOptions = {},
): Promise<void> {
  await copyFile(from, to, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE_FORCE).catch(() =>
    writeSparse(to, readSparse(from, options)),
  )
}
