import { createHash } from 'node:crypto'
import { readSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { readAll } from '@mycelium/disk'
import { DISK_HEAD_BYTES } from '../core/disk-format.ts'
import type { ReadDisk } from '../core/partitions.ts'
import { Refusal } from '../core/refusal.ts'

export const CHUNK_BYTES = 1_048_576

export type Chunks = AsyncIterable<Uint8Array>

/** A byte range of a local file. */
export interface FilePart {
  readonly path: string
  readonly start: number
  readonly bytes: number
}

/**
 * Yields a range in chunks.
 * @throws {Refusal} if the file is too short
 */
export async function* readPart(
  { path, start, bytes }: FilePart,
  chunkBytes: number = CHUNK_BYTES,
): AsyncGenerator<Uint8Array> {
  await using file = await open(path)
  for (let at = 0; at < bytes; at += chunkBytes) {
    const chunk = Buffer.alloc(Math.min(chunkBytes, bytes - at))
    if ((await readAll(file, chunk, start + at)) < chunk.length)
      throw new Refusal('it is truncated')
    yield chunk
  }
}

/** Reads enough bytes to detect any format. */
export async function readHead(
  path: string,
  start = 0,
  bytes: number = Infinity,
): Promise<Uint8Array> {
  await using file = await open(path)
  const head = Buffer.alloc(Math.min(bytes, DISK_HEAD_BYTES))
  return head.subarray(0, await readAll(file, head, start))
}

/** Lets a function read small ranges of a file, and returns its result. */
export async function examineFile<Result>(
  path: string,
  examine: (read: ReadDisk, fileBytes: number) => Result,
): Promise<Result> {
  await using file = await open(path)
  const { size } = await file.stat()
  return examine((at, bytes) => {
    const content = Buffer.alloc(bytes)
    if (at < size) readSync(file.fd, content, 0, bytes, at)
    return content
  }, size)
}

/** Returns the SHA-256 in hexadecimal. */
export function sha256Of(content: Uint8Array): string {
  return createHash('sha256').update(content).digest('hex')
}

/**
 * Passes chunks through.
 * @throws {Refusal} at the end, if they do not match the digest
 */
export async function* checkedLayer(chunks: Chunks, digest: string | undefined): Chunks {
  const hash = createHash('sha256')
  for await (const chunk of chunks) {
    hash.update(chunk)
    yield chunk
  }
  const found = hash.digest('hex')
  if (digest === undefined || digest === found) return
  throw new Refusal(`a layer has the digest ${found}, not ${digest}`)
}
