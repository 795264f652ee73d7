/**
 * The header of every log file. It prevents files of different disks or kinds from being mixed up.
 *
 * The layout is an 8-character magic, a u32 version, an 8-byte disk id, two u64 numbers whose
 * meaning depends on the magic, and a u32 checksum of all these, little-endian. The magic, version
 * and checksum keep their offsets in every version.
 */
import { LogCorruptError, LogForeignError, LogVersionError } from '../errors.ts'
import { type Checksum, getUint64, setUint64 } from './log-frames.ts'

export const FILE_HEAD_BYTES = 40
const VERSION = 1
const VERSION_AT = 8
const DISK_AT = 12
const NUMBERS_AT = 20
const SUM_AT = 36

/** The magic of the identity file, of a log segment and of a snapshot. */
export type FileMagic = 'MYRAFTid' | 'MYRAFTlg' | 'MYRAFTsn'

export interface FileHead {
  readonly magic: FileMagic
  /** The disk id, as 16 hex digits. */
  readonly diskId: string
  readonly numbers: readonly [number, number]
}

/** Encodes a file header with its checksum. */
export function sealFileHead({ magic, diskId, numbers }: FileHead, checksum: Checksum): Uint8Array {
  const bytes = new Uint8Array(FILE_HEAD_BYTES)
  const view = new DataView(bytes.buffer)
  for (let at = 0; at < VERSION_AT; at++) bytes[at] = magic.charCodeAt(at)
  view.setUint32(VERSION_AT, VERSION, true)
  view.setBigUint64(DISK_AT, BigInt(`0x${diskId}`))
  setUint64(view, NUMBERS_AT, numbers[0])
  setUint64(view, NUMBERS_AT + 8, numbers[1])
  view.setUint32(SUM_AT, checksum(bytes.subarray(0, SUM_AT), 0), true)
  return bytes
}

/**
 * Decodes and verifies a file header.
 *
 * @param file - the file name, for errors
 * @throws {LogCorruptError} `ERR_RAFT_LOG_CORRUPT`
 * @throws {LogVersionError} `ERR_RAFT_LOG_VERSION`
 */
export function readFileHead(
  bytes: Uint8Array,
  {
    file,
    magic,
    checksum,
  }: {
    readonly file: string
    readonly magic: FileMagic
    readonly checksum: Checksum
  },
): FileHead {
  if (bytes.length < FILE_HEAD_BYTES)
    throw new LogCorruptError(file, bytes.length, 'the header is truncated')
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (view.getUint32(SUM_AT, true) !== checksum(bytes.subarray(0, SUM_AT), 0)) {
    throw new LogCorruptError(file, 0, 'the header checksum does not match')
  }
  const found = String.fromCharCode(...bytes.subarray(0, VERSION_AT))
  if (found !== magic) throw new LogForeignError(file, `it begins with ${found}, not with ${magic}`)
  const version = view.getUint32(VERSION_AT, true)
  if (version !== VERSION) throw new LogVersionError(file, { version, known: VERSION })
  const diskId = view.getBigUint64(DISK_AT).toString(16).padStart(16, '0')
  const numbers = [getUint64(view, NUMBERS_AT), getUint64(view, NUMBERS_AT + 8)] as const
  return { magic, diskId, numbers }
}

/** @throws {LogForeignError} if the file belongs to another disk or was renamed */
export function checkFileHead(
  { diskId, numbers }: FileHead,
  { file, expected }: { readonly file: string; readonly expected: Omit<FileHead, 'magic'> },
): void {
  if (diskId !== expected.diskId) {
    throw new LogForeignError(file, `it belongs to disk ${diskId}, not ${expected.diskId}`)
  }
  if (numbers[0] !== expected.numbers[0] || numbers[1] !== expected.numbers[1]) {
    throw new LogForeignError(file, `its header identifies it as ${numbers.join(', ')}`)
  }
}
