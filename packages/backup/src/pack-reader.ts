/** Downloads blobs from their packs, and checks each against its hash. */
import { hash } from 'node:crypto'
import { zstdDecompressSync } from 'node:zlib'
import type { AbortOptions } from '@mycelium/interface'
import type { BlobTable } from './blob-table.ts'
import type { Cipher } from './cipher.ts'
import { BLOB_BYTES, DOWNLOADS_MAX } from './constants.ts'
import type { Unlocked } from './documents.ts'
import { BackupDamagedError } from './errors.ts'
import { prefetch } from './prefetch.ts'
import { pathOf } from './target.ts'

/** The most bytes of one request, unless a single blob is larger. */
const REQUEST_BYTES_MAX = 8 * 2 ** 20
/** The most blobs of one request. */
const REQUEST_BLOBS_MAX = 1_024
/** The largest gap that is downloaded too, because that is faster than another request. */
const GAP_BYTES_MAX = 2 ** 20

const CHANGED = 'has changed. Repair the repository, and then make a new backup'

/** A range of a pack, and the blobs in it. */
interface Request {
  readonly pack: string
  readonly start: number
  end: number
  readonly blobs: number[]
}

/** Yields the content of blobs in the given order. Rejects with `ERR_BACKUP_DAMAGED`. */
export async function* readBlobs(
  { target, cipher }: Unlocked,
  table: BlobTable,
  blobs: Iterable<number>,
  options: AbortOptions,
): AsyncGenerator<Buffer> {
  const download = async (request: Request) => {
    const path = pathOf('data', request.pack)
    const part = { offset: request.start, length: request.end - request.start }
    const bytes = await target.read(path, options, part)
    if (bytes !== undefined) return { ...request, path, bytes }
    throw new BackupDamagedError(target.url, path, 'is missing. If a prune has just run, try again')
  }
  for await (const found of prefetch(requestsFor(table, blobs), DOWNLOADS_MAX, download)) {
    for (const blob of found.blobs) {
      options.signal?.throwIfAborted()
      const { offset, length, uncompressedLength } = table.locationOf(blob)
      const sealed = found.bytes.subarray(offset - found.start).subarray(0, length)
      const plain = openBlob(cipher, sealed, table.idOf(blob), uncompressedLength)
      if (plain === undefined) throw new BackupDamagedError(target.url, found.path, CHANGED)
      yield plain
    }
  }
}

/** Decrypts and decompresses a blob. Returns undefined if it is damaged. */
export function openBlob(
  cipher: Cipher,
  sealed: Buffer,
  id: Buffer,
  uncompressedLength = 0,
): Buffer | undefined {
  let plain = cipher.open(sealed)
  if (plain && uncompressedLength > 0)
    plain = zstdDecompressSync(plain, { chunkSize: 2 * BLOB_BYTES })
  return plain && hash('sha256', plain, 'buffer').equals(id) ? plain : undefined
}

function* requestsFor(table: BlobTable, blobs: Iterable<number>): Generator<Request> {
  let request: Request | undefined
  for (const blob of blobs) {
    const { pack, offset, length } = table.locationOf(blob)
    const end = offset + length
    if (
      request?.pack === pack &&
      offset >= request.start &&
      offset <= request.end + GAP_BYTES_MAX &&
      end - request.start <= REQUEST_BYTES_MAX &&
      request.blobs.length < REQUEST_BLOBS_MAX
    ) {
      request.end = Math.max(request.end, end)
      request.blobs.push(blob)
    } else {
      if (request) yield request
      request = { pack, start: offset, end, blobs: [blob] }
    }
  }
  if (request) yield request
}
