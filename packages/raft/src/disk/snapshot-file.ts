/** Snapshot files. They are stored beside the log, which holds their checksums. */
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { readAll, writeAll } from '@mycelium/disk'
import {
  checkFileHead,
  FILE_HEAD_BYTES,
  type FileHead,
  readFileHead,
  sealFileHead,
} from '../core/file-headers.ts'
import {
  decodeReference,
  type ReferredSnapshot,
  type SnapshotReference,
} from '../core/log-items.ts'
import { snapshotName } from '../core/log-segments.ts'
import type { EntryId, Snapshot } from '../core/types.ts'
import { LogCorruptError, LogIncompleteError } from '../errors.ts'
import { SNAPSHOT_BYTES_MAX } from '../wire.ts'
import { checksum, type DiskIdentity } from './disk-format.ts'
import { createWholeFile, openPrivateFile } from './private-files.ts'

/** The bytes read and checksummed at once, which takes about 1 ms. */
const READ_BYTES = 4 * 2 ** 20

interface SnapshotLocation extends DiskIdentity {
  readonly folder: string
  readonly id: EntryId
}

function headOf({ diskId, id }: SnapshotLocation): FileHead {
  return { magic: 'MYRAFTsn', diskId, numbers: [id.index, id.term] }
}

/**
 * Writes a snapshot file durably.
 *
 * @param chunkBytes - the size of each synchronous write. A larger one finishes sooner; a smaller
 * one delays concurrent log writes less.
 * @throws {RangeError} if the snapshot exceeds `bytesMax`, 2 GiB by default
 */
export async function writeSnapshot(
  place: SnapshotLocation,
  {
    parts,
    chunkBytes,
    signal,
    bytesMax = SNAPSHOT_BYTES_MAX,
  }: {
    readonly parts: Iterable<Uint8Array>
    readonly chunkBytes: number
    readonly signal: AbortSignal
    readonly bytesMax?: number
  },
): Promise<SnapshotReference> {
  let bytes = 0
  let sum = place.salt
  const file = await createWholeFile(join(place.folder, snapshotName(place.id)), async (file) => {
    await writeAll(file, sealFileHead(headOf(place), checksum), 0)
    for (const chunk of chunksOf(parts, chunkBytes)) {
      signal.throwIfAborted()
      if (bytes + chunk.length > bytesMax) {
        throw new RangeError(`parts must have ${bytesMax} bytes at most, got more`)
      }
      sum = checksum(chunk, sum)
      await writeAll(file, chunk, FILE_HEAD_BYTES + bytes)
      bytes += chunk.length
    }
  })
  await file.close()
  return { bytes, sum }
}

/** Regroups `parts` into chunks of `chunkBytes`. Each is valid until the next is requested. */
function* chunksOf(parts: Iterable<Uint8Array>, chunkBytes: number): Iterable<Uint8Array> {
  let buffer = new Uint8Array()
  let length = 0
  for (const part of parts) {
    let from = 0
    while (from < part.length) {
      if (length === 0 && part.length - from >= chunkBytes) {
        yield part.subarray(from, (from += chunkBytes))
        continue
      }
      if (buffer.length === 0) buffer = new Uint8Array(chunkBytes)
      const piece = part.subarray(from, from + chunkBytes - length)
      buffer.set(piece, length)
      from += piece.length
      length += piece.length
      if (length < chunkBytes) continue
      yield buffer
      length = 0
    }
  }
  if (length > 0) yield buffer.subarray(0, length)
}

/**
 * Reads a snapshot with its data, and syncs its file.
 *
 * @throws {LogIncompleteError} `ERR_RAFT_LOG_INCOMPLETE` if the file is missing
 * @throws {LogCorruptError} `ERR_RAFT_LOG_CORRUPT` if it does not match the log's reference
 * @throws {LogForeignError} `ERR_RAFT_LOG_FOREIGN`
 */
export async function readSnapshot(
  place: Omit<SnapshotLocation, 'id'>,
  { id, membership, data }: ReferredSnapshot,
): Promise<Snapshot> {
  const name = snapshotName(id)
  const reference = decodeReference(data)
  const file = await openPrivateFile(join(place.folder, name))
  if (file === undefined) throw new LogIncompleteError(name, 'the log refers to it')
  try {
    const head = Buffer.alloc(FILE_HEAD_BYTES)
    const length = await readAll(file, head, 0)
    const { magic, ...expected } = headOf({ ...place, id })
    const found = readFileHead(head.subarray(0, length), { file: name, magic, checksum })
    checkFileHead(found, { file: name, expected })
    const state = await readState(file, { name, reference, salt: place.salt })
    await file.datasync()
    return { id, membership, data: state }
  } finally {
    await file.close()
  }
}

async function readState(
  file: FileHandle,
  {
    name,
    reference,
    salt,
  }: {
    readonly name: string
    readonly reference: SnapshotReference
    readonly salt: number
  },
): Promise<Uint8Array> {
  const size = (await file.stat()).size - FILE_HEAD_BYTES
  if (size !== reference.bytes) {
    const offset = FILE_HEAD_BYTES + Math.min(size, reference.bytes)
    throw new LogCorruptError(name, offset, `${size} bytes, ${reference.bytes} were written`)
  }
  const state = new Uint8Array(size)
  let sum = salt
  for (let at = 0; at < size; at += READ_BYTES) {
    const chunk = state.subarray(at, at + READ_BYTES)
    await readAll(file, chunk, FILE_HEAD_BYTES + at)
    sum = checksum(chunk, sum)
  }
  if (sum !== reference.sum) {
    throw new LogCorruptError(name, FILE_HEAD_BYTES, 'its checksum does not match the log')
  }
  return state
}
