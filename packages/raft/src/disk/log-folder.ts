/** The identity file of a log directory, and the listing of its other files. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readAll, TEMPORARY_SUFFIX } from '@mycelium/disk'
import { FILE_HEAD_BYTES, readFileHead, sealFileHead } from '../core/file-headers.ts'
import { numberOfSegment, segmentName } from '../core/log-segments.ts'
import { LogForeignError } from '../errors.ts'
import { checksum, type DiskIdentity } from './disk-format.ts'
import { createWholeFile, onDisk, openPrivateFile } from './private-files.ts'

export const IDENTITY_FILE_NAME = 'disk'
const OURS = /^(?:log-|snapshot-)/
const SNAPSHOT_NAME = /^snapshot-[\da-f]{16}-[\da-f]{16}$/
/** The values of the second number in the identity file's header. */
const [CREATING, IN_USE] = [0, 1]

export interface FoundIdentity extends DiskIdentity {
  /** False if the log's creation never finished, so nothing in it was acknowledged. */
  readonly isInUse: boolean
}

/**
 * Reads the identity file. Returns `undefined` if there is none.
 * @throws {LogCorruptError} `ERR_RAFT_LOG_CORRUPT`, or any error of `readFileHead`
 */
export async function readIdentity(folder: string): Promise<FoundIdentity | undefined> {
  const path = join(folder, IDENTITY_FILE_NAME)
  const file = await openPrivateFile(path)
  if (file === undefined) return undefined
  const bytes = Buffer.alloc(FILE_HEAD_BYTES)
  try {
    const length = await onDisk(path, () => readAll(file, bytes, 0))
    const head = readFileHead(bytes.subarray(0, length), {
      file: IDENTITY_FILE_NAME,
      magic: 'MYRAFTid',
      checksum,
    })
    const [salt, state] = head.numbers
    return { diskId: head.diskId, salt, isInUse: state === IN_USE }
  } finally {
    await file.close()
  }
}

export async function writeIdentity(
  folder: string,
  { diskId, salt, isInUse }: FoundIdentity,
): Promise<void> {
  const numbers = [salt, isInUse ? IN_USE : CREATING] as const
  const head = sealFileHead({ magic: 'MYRAFTid', diskId, numbers }, checksum)
  const file = await createWholeFile(join(folder, IDENTITY_FILE_NAME), head)
  await file.close()
}

export interface LogFiles {
  /** The segment numbers, ascending. */
  readonly segments: readonly number[]
  /** The names of the snapshot files. */
  readonly snapshots: readonly string[]
  /** The names of leftover temporary files. */
  readonly unfinished: readonly string[]
}

/**
 * Lists the log's files and ignores others.
 * @throws {LogForeignError} `ERR_RAFT_LOG_FOREIGN`
 */
export async function listLogFiles(folder: string): Promise<LogFiles> {
  const names = (await onDisk(folder, () => readdir(folder))).filter((name) => OURS.test(name))
  const unfinished = names.filter((name) => name.endsWith(TEMPORARY_SUFFIX))
  const snapshots = names.filter((name) => SNAPSHOT_NAME.test(name))
  const segments = names.map(numberOfSegment).filter((number) => number !== undefined)
  const known = new Set([...unfinished, ...snapshots, ...segments.map(segmentName)])
  const unknown = names.find((name) => !known.has(name))
  if (unknown !== undefined) {
    throw new LogForeignError(unknown, 'it is not named like a segment or a snapshot')
  }
  return { segments: segments.sort((a, b) => a - b), snapshots, unfinished }
}
