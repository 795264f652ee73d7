/** Opens and recovers an existing log. */
import type { FileHandle } from 'node:fs/promises'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { writeAll } from '@mycelium/disk'
import type { ReferredSnapshot } from '../core/log-items.ts'
import { type FoundLog, LogReader } from '../core/log-reader.ts'
import { keptSnapshots, storageOf, usableSnapshots } from '../core/log-recovery.ts'
import { segmentName, snapshotName } from '../core/log-segments.ts'
import { LogWriter } from '../core/log-writer.ts'
import type { Snapshot } from '../core/types.ts'
import { LogCorruptError, LogIncompleteError } from '../errors.ts'
import { ALIGNMENT, type DiskIdentity, formatOf } from './disk-format.ts'
import { listLogFiles, type LogFiles } from './log-folder.ts'
import { onDisk, removeFile, syncFolder } from './private-files.ts'
import { openSegment, wipe } from './segment-file.ts'
import type { SegmentedLogInit } from './segmented-log.ts'
import { readSnapshot } from './snapshot-file.ts'

interface Opening {
  readonly folder: string
  readonly identity: DiskIdentity
  readonly segmentBytes: number
}

interface OpenSegment {
  readonly number: number
  readonly file: FileHandle
  readonly bytes: Buffer<ArrayBuffer>
}

/** The parts of a {@link SegmentedLog} that come from the disk. */
export type RecoveredLog = Pick<
  SegmentedLogInit,
  'storage' | 'writer' | 'current' | 'spare' | 'tornBytes'
>

/**
 * Recovers a log, and syncs what it finds before anything relies on it: the previous process may
 * have exited between writing and syncing.
 *
 * @throws the errors of `openDiskLog`
 */
export async function recoverLog(
  opening: Opening,
  { signal }: { readonly signal?: AbortSignal },
): Promise<RecoveredLog> {
  const { folder, identity, segmentBytes } = opening
  const files = await listLogFiles(folder)
  await syncFolder(folder)
  const open: OpenSegment[] = []
  try {
    const found = await readSegments(opening, files, { open, ...(signal && { signal }) })
    const snapshot = await loadSnapshot(opening, found)
    const storage = storageOf(found, snapshot?.snapshot)
    const isThere = ({ id }: Snapshot): boolean => files.snapshots.includes(snapshotName(id))
    const snapshots = keptSnapshots(found, { taken: snapshot?.taken, isThere })
    const format = formatOf(identity)
    const writer = new LogWriter({ format, segmentBytes }, { ...found, snapshots })
    const current = open.find(({ number }) => number === found.position.segment)
    const spare = open.find(({ number }) => number === found.position.segment + 1)
    if (current === undefined) throw new TypeError('current must be open')
    await rewriteLast(found, open)
    if (spare !== undefined) checkUntouched(spare)
    const tornBytes = await zeroTornTail(current, { found, segmentBytes })
    await sweep(folder, { files, writer })
    for (const one of open.splice(0)) {
      release(one)
      if (one !== current && one !== spare) await one.file.close()
    }
    return { storage, writer, current: current.file, spare: spare?.file, tornBytes }
  } finally {
    // Files remain in this list only after an error.
    for (const { file } of open) await file.close()
  }
}

/** Reads all segments. The last two stay open: only they can hold the last frame or the next. */
async function readSegments(
  { folder, identity }: Opening,
  { segments }: LogFiles,
  { open, signal }: { readonly open: OpenSegment[]; readonly signal?: AbortSignal },
): Promise<FoundLog> {
  const reader = new LogReader(formatOf(identity), identity.diskId)
  for (const number of segments) {
    signal?.throwIfAborted()
    const segment = await openSegment(folder, number)
    if (segment === undefined)
      throw new LogIncompleteError(segmentName(number), 'it disappeared during recovery')
    open.push({ number, ...segment })
    for (const old of open.splice(0, open.length - 2)) {
      release(old)
      await old.file.close()
    }
    await onDisk(join(folder, segmentName(number)), () => segment.file.datasync())
    reader.add(number, segment.bytes)
  }
  return reader.finish()
}

/**
 * Frees a segment's buffer now. An idle process collects no garbage, and would keep two segments in
 * memory. Everything decoded from the buffer is a copy.
 */
function release({ bytes }: OpenSegment): void {
  bytes.buffer.transfer(0)
}

/** Returns the newest readable snapshot, or `undefined` if the log has none. */
async function loadSnapshot(
  { folder, identity }: Opening,
  found: FoundLog,
): Promise<{ taken: ReferredSnapshot; snapshot: Snapshot } | undefined> {
  let first: unknown
  for (const taken of usableSnapshots(found)) {
    try {
      return { taken, snapshot: await readSnapshot({ ...identity, folder }, taken) }
    } catch (error) {
      if (!(error instanceof LogCorruptError) && !(error instanceof LogIncompleteError)) throw error
      first ??= error
    }
  }
  if (first !== undefined) throw first as Error
  return undefined
}

/**
 * Writes the last frame again. After a failed write, the page cache may hold data that is marked
 * clean but never reached the disk. Only the last frame can be affected.
 */
async function rewriteLast(
  { last, position }: FoundLog,
  open: readonly OpenSegment[],
): Promise<void> {
  const segment = open.find(({ number }) => number === last.segment)
  if (segment === undefined) return
  const { file, bytes } = segment
  const end = position.segment === last.segment ? position.offset : bytes.length
  await writeAll(file, bytes.subarray(last.offset, end), last.offset)
}

function checkUntouched({ number, bytes }: OpenSegment): void {
  const end = endOf(bytes, ALIGNMENT)
  if (end === ALIGNMENT) return
  throw new LogCorruptError(segmentName(number), end - 1, 'an unused segment contains data')
}

/** Zeroes a torn tail and returns its size. It needs no free space unless the file is short. */
async function zeroTornTail(
  { file, bytes }: OpenSegment,
  { found, segmentBytes }: { readonly found: FoundLog; readonly segmentBytes: number },
): Promise<number> {
  const { offset } = found.position
  const end = endOf(bytes, offset)
  await wipe(file, { from: offset, to: bytes.length < segmentBytes ? segmentBytes : end })
  return end - offset
}

/** Returns the offset at which the trailing zeros begin. */
function endOf(bytes: Buffer, from: number): number {
  const zeros = Buffer.alloc(ALIGNMENT)
  for (let end = bytes.length; end > from; end -= ALIGNMENT) {
    const piece = bytes.subarray(Math.max(from, end - ALIGNMENT), end)
    if (piece.equals(zeros.subarray(0, piece.length))) continue
    return end - piece.length + piece.findLastIndex((byte) => byte !== 0) + 1
  }
  return from
}

async function sweep(
  folder: string,
  { files, writer }: { readonly files: LogFiles; readonly writer: LogWriter },
): Promise<void> {
  for (const number of writer.takeObsolete().segments) {
    await removeFile(join(folder, segmentName(number)))
  }
  const needed = new Set(writer.snapshots.map(({ id }) => snapshotName(id)))
  const names = [...files.unfinished, ...files.snapshots.filter((name) => !needed.has(name))]
  for (const name of names) await onDisk(join(folder, name), () => rm(join(folder, name)))
}
