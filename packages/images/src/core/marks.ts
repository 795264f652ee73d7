/** Detects file formats by their magic numbers. */
import { Refusal } from './refusal.ts'

/** A format's magic number: its offset, and its bytes as one character each. */
export type Mark<Name extends string = string> = readonly [name: Name, at: number, bytes: string]

/** A supported compression format. `deflate` occurs only inside a zip archive. */
export type Packing = 'gzip' | 'zstd' | 'xz' | 'bzip2' | 'deflate'

export const ISO_MARK: Mark = ['ISO 9660', 0x8001, 'CD001']

const PACKINGS: readonly Mark<Packing>[] = [
  ['gzip', 0, '\x1f\x8b\x08'],
  ['zstd', 0, '\x28\xb5\x2f\xfd'],
  // pzstd starts with a skippable frame.
  ['zstd', 1, '\x2a\x4d\x18'],
  ['xz', 0, '\xfd7zXZ\0'],
  ['bzip2', 0, 'BZh'],
]

/** Unsupported formats, which neither Docker nor podman load. */
const OTHER_PACKINGS: readonly Mark[] = [
  ['zip', 0, 'PK\x03\x04'],
  ['7z', 0, '7z\xbc\xaf\x27\x1c'],
  ['rar', 0, 'Rar!\x1a\x07'],
  ['lz4', 0, '\x04\x22\x4d\x18'],
  ['lzip', 0, 'LZIP\x01'],
  ['lzop', 0, '\x89LZO\0'],
]

/** Returns the name of the first format whose magic number matches. */
export function findMark<Name extends string>(
  head: Uint8Array,
  marks: readonly Mark<Name>[],
): Name | undefined {
  return marks.find(([, at, bytes]) => {
    return String.fromCharCode(...head.subarray(at, at + bytes.length)) === bytes
  })?.[0]
}

export function isTar(head: Uint8Array): boolean {
  return findMark(head, [['tar', 257, 'ustar']]) !== undefined
}

export function isZip(head: Uint8Array): boolean {
  return findMark(head, OTHER_PACKINGS) === 'zip'
}

const ENCODINGS: readonly Mark<'utf-16le' | 'utf-16be'>[] = [
  ['utf-16le', 0, '\xff\xfe'],
  ['utf-16be', 0, '\xfe\xff'],
]

/** Decodes UTF-8, or the encoding that a byte order mark names. */
export function textOf(content: Uint8Array): string {
  return new TextDecoder(findMark(content, ENCODINGS)).decode(content)
}

/**
 * Detects a file's compression.
 * @throws {Refusal} if it is unsupported
 */
export function packingOf(head: Uint8Array): Packing | undefined {
  // A tar archive starts with a file name, which may look like any magic number.
  if (isTar(head)) return undefined
  const other = findMark(head, OTHER_PACKINGS)
  if (other !== undefined) throw new Refusal(`it is compressed with ${other}: unpack it first`)
  return findMark(head, PACKINGS)
}
