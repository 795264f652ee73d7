/**
 * The backup format of the shared state: a readable JSON header line, the state's bytes, and the
 * SHA-256 of both. A truncated or altered file is rejected.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { UnixMs } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { BackupDamagedError } from '../errors.ts'
import type { GroupName } from './group.ts'

/** The maximum size of a backup with state, history and sessions. A longer file cannot be one. */
export const BACKUP_BYTES_MAX: number = 512 * 2 ** 20

/** The header line of a backup. */
export interface BackupHead {
  /** The id of the network that the state belongs to. */
  readonly network: string
  readonly group: GroupName
  /** The newest revision in the backup, in decimal. */
  readonly revision: string
  readonly at: UnixMs
}

const FORMAT = 'mycelium.primary-backup/1'
const HASH_BYTES = 32
const HEAD_BYTES_MAX = 1_024
const LINE_END = 0x0a

/** Yields the chunks of a backup lazily. */
export function packBackup(
  head: BackupHead,
  state: Iterable<Uint8Array>,
): Generator<Uint8Array, void, undefined> {
  checkFields('head', head, {
    network: 'string',
    group: 'string',
    revision: 'string',
    at: 'number',
  })
  checkType('state', state, 'iterable')
  return partsOf(head, state)
}

function* partsOf(
  { network, group, revision, at }: BackupHead,
  state: Iterable<Uint8Array>,
): Generator<Uint8Array, void, undefined> {
  const hash = createHash('sha256')
  const head = Buffer.from(`${JSON.stringify({ format: FORMAT, network, group, revision, at })}\n`)
  hash.update(head)
  yield head
  for (const part of state) {
    checkType('a part of state', part, 'bytes')
    hash.update(part)
    yield part
  }
  yield hash.digest()
}

/**
 * Verifies a backup and splits it into header and state.
 *
 * @throws {BackupDamagedError} `ERR_SPORES_BACKUP_DAMAGED`
 */
export function unpackBackup(bytes: Uint8Array): {
  readonly head: BackupHead
  readonly state: Uint8Array
} {
  checkType('bytes', bytes, 'bytes')
  if (bytes.length > BACKUP_BYTES_MAX) throw new BackupDamagedError('it is too long to be a backup')
  return splitBackup(bytes)
}

/** Like {@link unpackBackup}, for a caller that has its own limit of the size. */
export function splitBackup(bytes: Uint8Array): ReturnType<typeof unpackBackup> {
  const end = bytes.subarray(0, HEAD_BYTES_MAX).indexOf(LINE_END)
  if (end < 0 || bytes.length < end + 1 + HASH_BYTES) {
    throw new BackupDamagedError('it is cut off, or not a backup of the shared state')
  }
  const content = bytes.subarray(0, bytes.length - HASH_BYTES)
  const hash = createHash('sha256').update(content).digest()
  if (!timingSafeEqual(hash, bytes.subarray(content.length))) {
    throw new BackupDamagedError('its checksum is wrong: it is cut off or changed')
  }
  return { head: readHead(bytes.subarray(0, end)), state: content.subarray(end + 1) }
}

function readHead(line: Uint8Array): BackupHead {
  let found: unknown
  try {
    found = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(line))
  } catch (cause) {
    throw new BackupDamagedError('its first line is not JSON', { cause })
  }
  const { format, network, group, revision, at } = Object(found) as Readonly<
    Record<string, unknown>
  >
  if (format !== FORMAT) throw new BackupDamagedError(`not of the format ${FORMAT}`)
  if (
    typeof network !== 'string' ||
    typeof group !== 'string' ||
    typeof revision !== 'string' ||
    typeof at !== 'number'
  ) {
    throw new BackupDamagedError('its first line lacks a field')
  }
  return { network, group, revision, at }
}
