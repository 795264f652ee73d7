/** Reads tar archives: ustar and pax (POSIX.1-2017, pax), and GNU's extensions (tar(5)). */
import { decodePath } from './file-name.ts'
import { quoted, Refusal } from './refusal.ts'
import { type FilePiece, SparseFile } from './sparse-file.ts'

/** The file types that have no content. */
export type SpecialType = 'character-device' | 'block-device' | 'pipe'

export interface TarEntry {
  /** The path exactly as in the archive, unvalidated. */
  readonly path: string
  readonly type: 'file' | 'directory' | 'symlink' | 'hardlink' | SpecialType | 'other'
  /** Permission bits. */
  readonly mode: number
  readonly uid: number
  readonly gid: number
  /** The size of the file's content, which follows. */
  readonly bytes: number
  /** The target of a link. */
  readonly target: string
  /** The major number of a device. */
  readonly major?: number
  readonly minor?: number
  /** For a sparse file, the number of bytes that the archive stores. Its holes are left out. */
  readonly storedBytes?: number
}

export type TarPart =
  | {
      readonly type: 'entry'
      readonly entry: TarEntry
      /** The offset of the entry's content in the archive. */
      readonly contentAt: number
      /** The entry's modification time, in seconds since 1970. */
      readonly mtime: number
    }
  /** Content of the previous entry. It is a view of the chunk that was pushed. */
  | ({ readonly type: 'content' } & FilePiece)

/** The maximum size of a metadata record (long names, attributes). No real file needs more. */
export const TAR_RECORD_BYTES_MAX = 1_048_576

const BLOCK_BYTES = 512
const NO_ARCHIVE = 'it is not a tar archive, or is damaged'
/** The type flags of entries. Only files have content, whatever size the others declare. */
const TYPES: Readonly<Record<string, TarEntry['type']>> = {
  '\0': 'file',
  '0': 'file',
  '7': 'file',
  S: 'file',
  '1': 'hardlink',
  '2': 'symlink',
  '3': 'character-device',
  '4': 'block-device',
  '5': 'directory',
  '6': 'pipe',
}
/** The type flags of metadata records for the next entry. `g` is global and is ignored. */
const RECORDS = 'xgLK'

interface Header extends TarEntry {
  readonly flag: string
}

/** The fields that preceding metadata records set for an entry. */
interface Overrides {
  path?: string
  target?: string
  bytes?: number
  uid?: number
  gid?: number
  mtime?: number
  sparsePath?: string
  sparseBytes?: number
}

/** A streaming tar reader for chunks of any size. It buffers at most one record or block. */
export class TarReader {
  readonly #block = new Uint8Array(BLOCK_BYTES)
  #blockBytes = 0
  #position = 0
  /** The remaining bytes of the current content or record, and then of its padding. */
  #contentBytes = 0
  #paddingBytes = 0
  #record: { readonly flag: string; readonly content: Uint8Array; bytes: number } | undefined
  #overrides: Overrides = {}
  #sparse: SparseFile | undefined
  /** True if the next block continues the map of a sparse file in GNU's older format. */
  #isInMap = false
  #contentAt = 0
  #isEnded = false

  /** True once the end-of-archive mark has been read. */
  get isEnded(): boolean {
    return this.#isEnded
  }

  /**
   * Checks that the archive is complete.
   * @param mark - whether the end-of-archive blocks are required; some tools omit them, and a
   * digest also proves completeness
   * @throws if the archive is truncated
   */
  end(mark: 'needed' | 'optional' = 'needed'): void {
    const isWhole = this.#contentBytes === 0 && this.#blockBytes === 0
    if (this.#isEnded || (mark === 'optional' && isWhole)) return
    throw new Refusal('it is truncated')
  }

  /**
   * Yields the entries and content in a chunk.
   * @throws if this is not a valid archive
   */
  *push(chunk: Uint8Array): Generator<TarPart> {
    let rest = chunk
    const take = (bytes: number): Uint8Array => {
      const taken = rest.subarray(0, bytes)
      rest = rest.subarray(taken.length)
      this.#position += taken.length
      return taken
    }
    while (rest.length > 0 && !this.#isEnded) {
      if (this.#contentBytes > 0 && !this.#isInMap) {
        const at = this.#position - this.#contentAt
        const bytes = take(this.#contentBytes)
        this.#contentBytes -= bytes.length
        if (this.#record) this.#fillRecord(bytes)
        else {
          const pieces = this.#sparse?.push(bytes) ?? [{ at, bytes }]
          for (const piece of pieces) yield { type: 'content', ...piece }
        }
      } else if (this.#paddingBytes > 0 && !this.#isInMap) {
        this.#paddingBytes -= take(this.#paddingBytes).length
      } else {
        const bytes = take(BLOCK_BYTES - this.#blockBytes)
        this.#block.set(bytes, this.#blockBytes)
        this.#blockBytes += bytes.length
        if (this.#blockBytes < BLOCK_BYTES) return
        this.#blockBytes = 0
        if (this.#isInMap) {
          this.#readMap(0, 21)
          continue
        }
        const mtime = this.#overrides.mtime ?? readTime(this.#block)
        const entry = this.#readHeader()
        if (entry) yield { type: 'entry', entry, contentAt: this.#position, mtime }
      }
    }
  }

  #readHeader(): TarEntry | undefined {
    if (this.#block.every((byte) => byte === 0)) {
      this.#isEnded = true
      return undefined
    }
    const { flag, ...header } = readHeader(this.#block, this.#overrides)
    if (RECORDS.includes(flag)) {
      if (header.bytes > TAR_RECORD_BYTES_MAX) {
        throw new Refusal(`it has a name or attributes of ${header.bytes} bytes`)
      }
      this.#record = { flag, content: new Uint8Array(header.bytes), bytes: 0 }
      this.#expect(header.bytes)
      if (header.bytes === 0) this.#record = undefined
      return undefined
    }
    if (flag === 'S') this.#overrides.sparseBytes = readNumber(this.#block.subarray(483, 495))
    const { mtime: _, sparsePath, sparseBytes, ...entry } = { ...header, ...this.#overrides }
    this.#overrides = {}
    const bytes = entry.type === 'file' || entry.type === 'other' ? entry.bytes : 0
    this.#expect(bytes)
    this.#sparse = sparseBytes === undefined ? undefined : new SparseFile(sparseBytes)
    if (flag === 'S') this.#readMap(386, 4)
    if (sparseBytes === undefined) return { ...entry, bytes }
    return { ...entry, path: sparsePath ?? entry.path, bytes: sparseBytes, storedBytes: bytes }
  }

  /** Reads pairs of numbers of 12 bytes each, and the flag after them that announces more. */
  #readMap(start: number, pairs: number): void {
    const offsets = Array.from({ length: 2 * pairs }, (_unused, index) => start + 12 * index)
    this.#sparse?.addToMap(offsets.map((at) => readNumber(this.#block.subarray(at, at + 12))))
    this.#isInMap = this.#block[start + 24 * pairs] !== 0
  }

  #expect(bytes: number): void {
    this.#contentAt = this.#position
    this.#contentBytes = bytes
    this.#paddingBytes = (BLOCK_BYTES - (bytes % BLOCK_BYTES)) % BLOCK_BYTES
  }

  #fillRecord(bytes: Uint8Array): void {
    const record = this.#record
    if (!record) return
    record.content.set(bytes, record.bytes)
    record.bytes += bytes.length
    if (record.bytes < record.content.length) return
    this.#record = undefined
    if (record.flag === 'L') this.#overrides.path = text(record.content)
    if (record.flag === 'K') this.#overrides.target = text(record.content)
    if (record.flag === 'x') Object.assign(this.#overrides, readAttributes(record.content))
  }
}

function readHeader(block: Uint8Array, overrides: Overrides): Header {
  const field = (start: number, length: number): Uint8Array => block.subarray(start, start + length)
  const sum = block.reduce((total, byte, at) => total + (at >= 148 && at < 156 ? 32 : byte), 0)
  if (readNumber(field(148, 8)) !== sum) throw new Refusal(NO_ARCHIVE)
  const flag = String.fromCharCode(block[156] ?? 0)
  // If a record gives the name, the header holds a prefix that may end inside a character.
  const path = overrides.path ?? readPath(block)
  const type = TYPES[flag] ?? 'other'
  return {
    flag,
    path,
    // Before POSIX, a trailing slash marked a directory.
    type: type === 'file' && path.endsWith('/') ? 'directory' : type,
    mode: readNumber(field(100, 8)) & 0o7777,
    uid: readNumber(field(108, 8)),
    gid: readNumber(field(116, 8)),
    bytes: readNumber(field(124, 12)),
    target: overrides.target ?? text(field(157, 100)),
    ...(type.endsWith('-device') && {
      major: readNumber(field(329, 8)),
      minor: readNumber(field(337, 8)),
    }),
  }
}

function readPath(block: Uint8Array): string {
  const name = text(block.subarray(0, 100))
  // GNU's format has other fields in place of the prefix, and a space in its magic.
  const isPosix = text(block.subarray(257, 263)) === 'ustar'
  const prefix = isPosix ? text(block.subarray(345, 500)) : ''
  return prefix === '' ? name : `${prefix}/${name}`
}

/** Reads a header's modification time. A time that is not an octal number counts as 0. */
function readTime(block: Uint8Array): number {
  return Number.parseInt(String.fromCharCode(...block.subarray(136, 148)), 8) || 0
}

/** Reads an octal number, or GNU's binary form for larger values. */
function readNumber(field: Uint8Array): number {
  const [first = 0, ...others] = field
  if (first === 0x80) {
    const value = others.reduce((sum, byte) => sum * 256 + byte, 0)
    if (Number.isSafeInteger(value)) return value
  }
  const digits = /^ *([0-7]*)[ \0]*$/.exec(String.fromCharCode(...field))?.[1]
  if (digits === undefined) throw new Refusal(NO_ARCHIVE)
  return digits === '' ? 0 : Number.parseInt(digits, 8)
}

/**
 * Parses pax attributes: `LENGTH KEY=VALUE` and a line feed, where the length counts everything.
 */
function readAttributes(content: Uint8Array): Overrides {
  const overrides: Overrides = {}
  for (let at = 0; at < content.length;) {
    const space = content.indexOf(0x20, at)
    const length = Number(text(content.subarray(at, Math.min(space, at + 8))))
    const record = content.subarray(space + 1, at + length - 1)
    const equals = record.indexOf(0x3d)
    if (space < 0 || !(length > space - at) || at + length > content.length || equals < 0) {
      throw new Refusal('it has invalid attributes')
    }
    at += length
    const key = text(record.subarray(0, equals))
    // Values of other keys may be binary.
    const value = (): string => text(record.subarray(equals + 1))
    if (key === 'path') overrides.path = value()
    if (key === 'linkpath') overrides.target = value()
    if (key === 'size') overrides.bytes = readDecimal(value())
    if (key === 'uid') overrides.uid = readDecimal(value())
    if (key === 'gid') overrides.gid = readDecimal(value())
    if (key === 'mtime' && Number.isFinite(Number(value()))) overrides.mtime = Number(value())
    if (key === 'GNU.sparse.name') overrides.sparsePath = value()
    if (key === 'GNU.sparse.realsize') overrides.sparseBytes = readDecimal(value())
    if (key === 'GNU.sparse.size') throw new Refusal('it has sparse files of a format before 1.0')
  }
  return overrides
}

function readDecimal(digits: string): number {
  const value = /^\d{1,16}$/.test(digits) ? Number(digits) : Number.NaN
  if (!Number.isSafeInteger(value)) throw new Refusal(`${quoted(digits)} is not a number`)
  return value
}

/** Decodes a zero-terminated string. */
function text(bytes: Uint8Array): string {
  const end = bytes.indexOf(0)
  return decodePath(end < 0 ? bytes : bytes.subarray(0, end))
}
