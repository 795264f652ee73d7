/**
 * Writes tar archives in the ustar and pax formats of POSIX.1-2024. An archive is a sequence of
 * entries followed by {@link TAR_END_BYTES} zeros. An entry is a header, its content and
 * {@link tarPadding}. This module does no I/O.
 *
 * @packageDocumentation
 */
import { concatBytes } from './bytes.ts'

const BLOCK_BYTES = 512
/** The size of the `name` and `linkname` fields of a ustar header. */
const PATH_BYTES_MAX = 100

/** The number of zeros that end an archive. */
export const TAR_END_BYTES: number = 2 * BLOCK_BYTES

/** The metadata of one entry. Numbers that are left out are 0. */
export interface TarHeader {
  readonly path: string
  /** The `typeflag` field: `0` is a file (the default), `2` a symbolic link, `5` a directory. */
  readonly flag?: string
  readonly mode: number
  readonly uid?: number
  readonly gid?: number
  /** The length of the content in bytes. */
  readonly size?: number
  /** The modification time in seconds since 1970. Only {@link paxHeader} allows fractions. */
  readonly mtime?: number
  /** The target of a link. */
  readonly target?: string
  readonly device?: readonly [major: number, minor: number]
}

/** A regular file for {@link packTar}. */
export interface TarFile {
  /** The path in the archive, of at most 100 bytes. */
  readonly name: string
  readonly bytes: Uint8Array
}

/**
 * Returns a complete ustar archive of files that only their owner may read.
 *
 * @param mtime - the modification time of all files, in seconds since 1970
 * @throws {RangeError} if a name is too long
 */
export function packTar(files: readonly TarFile[], mtime: number): Uint8Array {
  const entries = files.flatMap(({ name, bytes }) => [
    ustarHeader({ path: name, mode: 0o600, size: bytes.length, mtime }),
    bytes,
    tarPadding(bytes.length),
  ])
  return concatBytes([...entries, new Uint8Array(TAR_END_BYTES)])
}

/**
 * Returns the header block of a ustar entry.
 *
 * @throws {RangeError} if a path or a number is too long for its field
 */
export function ustarHeader(header: TarHeader): Uint8Array {
  const { path, flag = '0', target = '', device = [0, 0] } = header
  const block = new Uint8Array(BLOCK_BYTES)
  const put = (name: string, text: string, offset: number, bytesMax: number): void => {
    const bytes = encode(text)
    if (bytes.length > bytesMax) {
      throw new RangeError(`${name} must fit in ${bytesMax} bytes, got ${text}`)
    }
    block.set(bytes, offset)
  }
  const putOctal = (
    name: string,
    value: number | undefined,
    offset: number,
    digits: number,
  ): void => put(name, (value ?? 0).toString(8).padStart(digits, '0'), offset, digits)
  put('path', path, 0, PATH_BYTES_MAX)
  putOctal('mode', header.mode, 100, 7)
  putOctal('uid', header.uid, 108, 7)
  putOctal('gid', header.gid, 116, 7)
  putOctal('size', header.size, 124, 11)
  putOctal('mtime', header.mtime, 136, 11)
  put('flag', flag, 156, 1)
  put('target', target, 157, PATH_BYTES_MAX)
  put('magic', 'ustar\0' + '00', 257, 8)
  putOctal('device', device[0], 329, 7)
  putOctal('device', device[1], 337, 7)
  // The checksum counts its own field as spaces. The field ends with a zero and a space.
  block.fill(0x20, 148, 156)
  const checksum = block.reduce((sum, byte) => sum + byte, 0)
  putOctal('checksum', checksum, 148, 6)
  block[154] = 0
  return block
}

/** Returns the header blocks of a pax entry, whose path and size have no limit. */
export function paxHeader(header: Omit<TarHeader, 'device'>): Uint8Array {
  const { path, flag = '0', mode, uid, gid, mtime, size, target } = header
  const fields = Object.entries({ path, uid, gid, mtime, size, linkpath: target })
  const records = encode(
    fields.map(([key, value]) => (value === undefined ? '' : paxRecord(key, value))).join(''),
  )
  return concatBytes([
    ustarHeader({ path: '', flag: 'x', mode: 0, size: records.length }),
    records,
    tarPadding(records.length),
    ustarHeader({ path: '', flag, mode }),
  ])
}

/** Returns the zeros that fill the last block of a content of `size` bytes. */
export function tarPadding(size: number): Uint8Array {
  return new Uint8Array((BLOCK_BYTES - (size % BLOCK_BYTES)) % BLOCK_BYTES)
}

/** A pax record begins with its length, which counts its own digits. */
function paxRecord(key: string, value: string | number): string {
  const rest = ` ${key}=${value}\n`
  const bytes = encode(rest).length
  return `${bytes + String(bytes + String(bytes).length).length}${rest}`
}

function encode(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}
