/**
 * The restic tree of a backup, which has the files `disk.img` and `manifest.json`.
 *
 * In memory a disk is a list of pieces of {@link BLOB_BYTES}, of which the last may be shorter.
 * Each is the number of its blob, {@link EMPTY} or {@link MISSING}. The stored list of a large disk
 * is longer than a string can be, so it is written and read as bytes.
 */
import { hash } from 'node:crypto'
import type { UnixMs } from '@mycelium/interface'
import type { BlobTable } from './blob-table.ts'
import { BLOB_BYTES, ZERO_RUN_BLOBS } from './constants.ts'
import type { Progress } from './types.ts'

/** A whole piece of zeroes. */
export const EMPTY = -1
/** A piece whose blob is not in the index. */
export const MISSING = -2
export const PATHS: readonly string[] = ['/disk.img', '/manifest.json']

/** The disk is the first file, so this first occurs in front of its list. */
const LIST_START = '"content":['
/** The length of an entry of a list: a quoted id and a comma. */
const ENTRY_BYTES = 67

export interface DiskTree {
  readonly sizeBytes: number
  readonly pieces: Int32Array
  /** The number of the manifest's blob, or {@link MISSING}. */
  readonly manifest: number
}

export const pieceCountOf = (sizeBytes: number): number => Math.ceil(sizeBytes / BLOB_BYTES)

/** Returns the progress through a disk, with that of the `count` pieces that are transferred. */
export function progressOf(
  disk: Pick<Progress, 'doneBytes' | 'totalBytes'>,
  { doneCount, count }: Readonly<Record<'doneCount' | 'count', number>>,
): Progress {
  const bytesOf = (pieces: number): number => Math.min(pieces * BLOB_BYTES, disk.totalBytes)
  return { ...disk, used: { doneBytes: bytesOf(doneCount), totalBytes: bytesOf(count) } }
}

interface TreeInit extends Omit<DiskTree, 'manifest'> {
  readonly manifest: Buffer
  readonly time: UnixMs
}

/** @param store - stores a data blob, and returns its number in `table` */
export async function encodeTree(
  { sizeBytes, pieces, manifest, time }: TreeInit,
  table: BlobTable,
  store: (plain: Uint8Array) => Promise<number>,
): Promise<Buffer> {
  const zeroBlobs = new Map<number, number>()
  const blobs: number[] = []
  for (let at = 0; at < pieces.length;) {
    const run = pieces.subarray(at, at + ZERO_RUN_BLOBS)
    const isRun = run.length === ZERO_RUN_BLOBS && run.every((piece) => piece === EMPTY)
    const count = isRun ? ZERO_RUN_BLOBS : 1
    if (run[0] === EMPTY && !zeroBlobs.has(count))
      zeroBlobs.set(count, await store(Buffer.alloc(count * BLOB_BYTES)))
    blobs.push((run[0] === EMPTY ? zeroBlobs.get(count) : run[0]) ?? MISSING)
    at += count
  }
  const list = Buffer.alloc(blobs.length * ENTRY_BYTES)
  for (const [at, blob] of blobs.entries())
    list.write(`"${table.idOf(blob).toString('hex')}",`, at * ENTRY_BYTES, 'latin1')

  const iso = new Date(time).toISOString()
  const file = { type: 'file', mode: 0o600, mtime: iso, atime: iso, ctime: iso, uid: 0, gid: 0 }
  const manifestId = table.idOf(await store(manifest)).toString('hex')
  const nodes = [
    { name: 'disk.img', ...file, size: sizeBytes, links: 1, content: [] },
    { name: 'manifest.json', ...file, size: manifest.length, links: 1, content: [manifestId] },
  ]
  const rest = Buffer.from(`${JSON.stringify({ nodes })}\n`)
  const start = rest.indexOf(LIST_START) + LIST_START.length
  return Buffer.concat([rest.subarray(0, start), list.subarray(0, -1), rest.subarray(start)])
}

/** Returns undefined if the tree is not one that {@link encodeTree} writes. */
export function decodeTree(bytes: Buffer, table: BlobTable): DiskTree | undefined {
  const start = bytes.indexOf(LIST_START) + LIST_START.length
  const end = bytes.indexOf(']', start)
  if (start < LIST_START.length) return undefined
  type Node = { readonly name: string; readonly size?: number; readonly content?: string[] | null }
  const rest = Buffer.concat([bytes.subarray(0, start), bytes.subarray(end)]).toString()
  const [disk, manifest] = (JSON.parse(rest) as { readonly nodes: readonly Node[] }).nodes
  const [manifestId] = manifest?.content ?? []
  if (disk?.name !== 'disk.img' || manifestId === undefined) return undefined

  const find = (id: string): number => table.find(Buffer.from(id, 'hex')) ?? MISSING
  const zeroCounts = new Map(
    [1, ZERO_RUN_BLOBS].map((count) => [hash('sha256', Buffer.alloc(count * BLOB_BYTES)), count]),
  )
  const { size: sizeBytes = 0 } = disk
  const pieces = new Int32Array(pieceCountOf(sizeBytes)).fill(EMPTY)
  let count = 0
  for (let at = start; at < end; at += ENTRY_BYTES) {
    const id = bytes.toString('latin1', at + 1, at + ENTRY_BYTES - 2)
    const zeroCount = zeroCounts.get(id)
    if (zeroCount === undefined) pieces[count] = find(id)
    count += zeroCount ?? 1
  }
  return count === pieces.length ? { sizeBytes, pieces, manifest: find(manifestId) } : undefined
}
