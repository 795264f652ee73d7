import { randomBytes, randomInt } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { lockFolder, writeAll } from '@mycelium/disk'
import { ABORT_OPTIONS, checkType, givenOptions } from '@mycelium/interface/arguments'
import { encodeReference } from '../core/log-items.ts'
import { segmentName } from '../core/log-segments.ts'
import { LogWriter } from '../core/log-writer.ts'
import { MemoryStorage } from '../core/memory-storage.ts'
import type { Snapshot } from '../core/types.ts'
import {
  LogCorruptError,
  LogForeignError,
  LogIncompleteError,
  LogLockedError,
  LogVersionError,
} from '../errors.ts'
import { ALIGNMENT, type DiskIdentity, formatOf } from './disk-format.ts'
import type { DiskLog, DiskLogInit } from './disk-log.ts'
import { IDENTITY_FILE_NAME, listLogFiles, readIdentity, writeIdentity } from './log-folder.ts'
import { onDisk, openPrivateFolder } from './private-files.ts'
import { type RecoveredLog, recoverLog } from './recover-log.ts'
import { createSegment } from './segment-file.ts'
import { SegmentedLog } from './segmented-log.ts'
import { writeSnapshot } from './snapshot-file.ts'
import { VolatileLog } from './volatile-log.ts'

const LOCK_PURPOSE = 'mycelium-raft-log'
const SEGMENT_BYTES = 16 * 2 ** 20
const SEGMENT_BYTES_MIN = 64 * 2 ** 10
const SEGMENT_BYTES_MAX = 2 ** 30
/** The write size for a new group's first snapshot. */
const START_CHUNK_BYTES = 4 * 2 ** 20

/**
 * Opens or creates the log in a directory, and reads its snapshot and entries into memory. It
 * contains every record that was reported durable. A tail torn by a crash is discarded.
 *
 * Rejects with:
 * - `ERR_RAFT_LOG_CORRUPT`, `ERR_RAFT_LOG_INCOMPLETE`, `ERR_RAFT_LOG_FOREIGN` or
 *   `ERR_RAFT_LOG_VERSION` if the log is unusable
 * - `ERR_RAFT_LOG_LOCKED` if it is open in this or another process
 * - `ERR_RAFT_LOG_UNSAFE_PATH` if other users can read or write it
 * - `ERR_RAFT_DISK` or `ERR_RAFT_DISK_FULL`
 *
 * @throws {RangeError} if `segmentBytes` is out of range, or `isDurable` is false and a durable log
 * exists
 */
export async function openDiskLog(
  init: DiskLogInit,
  options?: { readonly signal?: AbortSignal },
): Promise<DiskLog> {
  checkType('init', init, 'object')
  const { signal } = givenOptions('openDiskLog', options, ABORT_OPTIONS)
  const {
    start,
    segmentBytes = SEGMENT_BYTES,
    isDurable = true,
  } = givenOptions('openDiskLog', init, {
    folder: 'string',
    start: 'object?',
    segmentBytes: 'number?',
    isDurable: 'boolean?',
  })
  checkSegmentBytes(segmentBytes)
  signal?.throwIfAborted()
  const folder = await openPrivateFolder(init.folder)
  const unlock = await onDisk(folder, () => lockFolder(folder, LOCK_PURPOSE))
  if (unlock === undefined) throw new LogLockedError(folder)
  try {
    const known = await readIdentity(folder)
    if (!isDurable) {
      if (known?.isInUse) {
        throw new RangeError(`isDurable must be true for ${folder}, a durable log: got false`)
      }
      return new VolatileLog(newDiskId(), { start, unlock })
    }
    const place = { folder, identity: known ?? newIdentity(), segmentBytes }
    const log = await onDisk(folder, async () => {
      if (known?.isInUse) return await recoverLog(place, { ...(signal && { signal }) })
      await clear(folder, { isUnfinished: known !== undefined })
      return await makeLog(place, start)
    })
    return new SegmentedLog({ ...place, ...log, unlock })
  } catch (error) {
    await unlock()
    // These messages start with a file name, because the readers do not know the directory.
    if (isAboutFile(error)) error.message = `${folder}/${error.message}`
    throw error
  }
}

function isAboutFile(error: unknown): error is Error {
  const kinds = [LogCorruptError, LogForeignError, LogIncompleteError, LogVersionError]
  return kinds.some((kind) => error instanceof kind)
}

function checkSegmentBytes(segmentBytes: number): void {
  const isFitting = Number.isSafeInteger(segmentBytes) && segmentBytes % ALIGNMENT === 0
  if (isFitting && segmentBytes >= SEGMENT_BYTES_MIN && segmentBytes <= SEGMENT_BYTES_MAX) return
  const range = `a multiple of ${ALIGNMENT} in ${SEGMENT_BYTES_MIN}..${SEGMENT_BYTES_MAX}`
  throw new RangeError(`segmentBytes must be ${range}, got ${segmentBytes}`)
}

function newDiskId(): string {
  return randomBytes(8).toString('hex')
}

function newIdentity(): DiskIdentity {
  return { diskId: newDiskId(), salt: randomInt(2 ** 32) }
}

/** Removes the files of a log whose creation never finished. Nothing in them was acknowledged. */
async function clear(
  folder: string,
  { isUnfinished }: { readonly isUnfinished: boolean },
): Promise<void> {
  const { segments, snapshots, unfinished } = await listLogFiles(folder)
  const names = [...segments.map(segmentName), ...snapshots]
  if (!isUnfinished && names[0] !== undefined) {
    throw new LogIncompleteError(IDENTITY_FILE_NAME, `${names[0]} exists`)
  }
  for (const name of [...names, ...unfinished]) {
    await onDisk(join(folder, name), () => rm(join(folder, name)))
  }
}

/** Creates a log. The identity file is marked as in use only when everything else is durable. */
async function makeLog(
  {
    folder,
    identity,
    segmentBytes,
  }: {
    readonly folder: string
    readonly identity: DiskIdentity
    readonly segmentBytes: number
  },
  start: Snapshot | undefined,
): Promise<RecoveredLog> {
  await writeIdentity(folder, { ...identity, isInUse: false })
  const storage = new MemoryStorage(start && { snapshot: start })
  const snapshots = start === undefined ? [] : [await writeStart(start, { folder, identity })]
  const format = formatOf(identity)
  const writer = new LogWriter(
    { format, segmentBytes },
    {
      hardState: storage.hardState,
      snapshots,
      keepFrom: storage.firstIndex,
      segments: [],
      position: { segment: 1, offset: ALIGNMENT, frame: 1 },
    },
  )
  const segment = { ...identity, folder, number: 1, bytes: segmentBytes }
  const current = await createSegment(segment)
  try {
    for (const { bytes, offset } of writer.place([])) await writeAll(current, bytes, offset)
    await writeIdentity(folder, { ...identity, isInUse: true })
  } catch (error) {
    await current.close()
    throw error
  }
  return { storage, writer, current, spare: undefined, tornBytes: 0 }
}

async function writeStart(
  start: Snapshot,
  { folder, identity }: { readonly folder: string; readonly identity: DiskIdentity },
): Promise<Snapshot> {
  const reference = await writeSnapshot(
    { ...identity, folder, id: start.id },
    {
      parts: [start.data],
      chunkBytes: START_CHUNK_BYTES,
      signal: new AbortController().signal,
    },
  )
  return { ...start, data: encodeReference(reference) }
}
