/** Random access to the disk of a backup. */
import type { BlockVolume } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { BLOB_BYTES, DOWNLOADS_MAX } from './constants.ts'
import { type DiskTree, EMPTY, pieceCountOf } from './disk-tree.ts'
import { prefetch } from './prefetch.ts'
import { createReadOnlyVolume } from './read-only-volume.ts'

/** The number of blobs that a volume keeps, which is 32 MiB. */
export const CACHED_BLOBS_MAX = 64
/** The most extents of one answer, as the contract of volumes says. */
const EXTENTS_MAX = 4_096

/** @param download - returns the checked content of a blob */
export function createBackupVolume(
  id: string,
  { sizeBytes, pieces }: DiskTree,
  download: (blob: number, signal: AbortSignal) => Promise<Buffer>,
): BlockVolume {
  const closed = new AbortController()
  /** The blob that was used last is at the end. Readers share a download, so none may abort it. */
  const cache = new Map<number, Promise<Buffer>>()
  const load = (blob: number): Promise<Buffer> => {
    const loading = cache.get(blob) ?? download(blob, closed.signal)
    if (!cache.delete(blob)) loading.catch(() => cache.delete(blob))
    cache.set(blob, loading)
    const [oldest = blob] = cache.keys()
    if (cache.size > CACHED_BLOBS_MAX) cache.delete(oldest)
    return loading
  }
  return createReadOnlyVolume({
    id,
    contentBytes: sizeBytes,
    read: async (offset, target, { signal }) => {
      const first = Math.floor(offset / BLOB_BYTES)
      const wanted = pieces.subarray(first, pieceCountOf(offset + target.length))
      const loadPiece = async (blob: number) =>
        blob === EMPTY ? undefined : await unlessAborted(load(blob), signal)
      let start = first * BLOB_BYTES - offset
      for await (const bytes of prefetch(wanted, DOWNLOADS_MAX, loadPiece)) {
        const part = target.subarray(Math.max(start, 0), start + BLOB_BYTES)
        if (bytes) bytes.copy(part, 0, Math.max(-start, 0))
        else part.fill(0)
        start += BLOB_BYTES
      }
    },
    extents: (offset, length) => extentsOf(pieces, offset, offset + length),
    close: async () => {
      closed.abort()
      cache.clear()
    },
  })
}

function extentsOf(pieces: Int32Array, start: number, end: number) {
  const extents: { length: number; readonly kind: 'data' | 'hole' }[] = []
  for (let offset = start; offset < end;) {
    const at = Math.floor(offset / BLOB_BYTES)
    const kind = pieces[at] === EMPTY ? 'hole' : 'data'
    const length = Math.min((at + 1) * BLOB_BYTES, end) - offset
    const last = extents.at(-1)
    if (last?.kind === kind) last.length += length
    else if (extents.length === EXTENTS_MAX) break
    else extents.push({ length, kind })
    offset += length
  }
  return extents
}
