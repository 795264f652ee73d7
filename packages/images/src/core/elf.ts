/** The runtime dependencies in a 64-bit, little-endian ELF file (elf(5)). */

export interface ElfNeeds {
  /** The absolute path of the dynamic loader. It is absent for libraries and static programs. */
  readonly interpreter?: string
  /** The names of the libraries that it depends on directly. */
  readonly libraries: readonly string[]
}

/** The maximum number of libraries per file. A distribution's largest programs need about 100. */
export const ELF_LIBRARIES_MAX = 1_024
/** The maximum length of a name: PATH_MAX of Linux. */
const NAME_BYTES_MAX = 4_095

const MAGIC = [0x7f, 0x45, 0x4c, 0x46, 2, 1]
const SEGMENT = { load: 1, dynamic: 2, interpreter: 3 } as const
const TAG = { end: 0n, library: 1n, names: 5n } as const

interface Segment {
  readonly type: number
  readonly offset: number
  readonly address: number
  readonly bytes: number
}

/**
 * @returns undefined if this is not such an ELF file
 * @throws {RangeError} if it is one, but points outside the file
 */
export function readElfNeeds(file: Uint8Array): ElfNeeds | undefined {
  if (MAGIC.some((byte, index) => file[index] !== byte)) return undefined
  const view = new DataView(file.buffer, file.byteOffset, file.length)
  const segments = readSegments(view)
  const interpreter = segments.find(({ type }) => type === SEGMENT.interpreter)
  const dynamic = segments.find(({ type }) => type === SEGMENT.dynamic)
  return {
    ...(interpreter && { interpreter: readName(file, interpreter.offset) }),
    libraries: dynamic ? readLibraries(view, dynamic, segments) : [],
  }
}

function readSegments(view: DataView): Segment[] {
  const start = readOffset(view, 0x20)
  const entryBytes = view.getUint16(0x36, true)
  const count = view.getUint16(0x38, true)
  return Array.from({ length: count }, (_unused, index) => {
    const at = start + index * entryBytes
    return {
      type: view.getUint32(at, true),
      offset: readOffset(view, at + 0x08),
      address: readOffset(view, at + 0x10),
      bytes: readOffset(view, at + 0x20),
    }
  })
}

function readLibraries(view: DataView, dynamic: Segment, segments: readonly Segment[]): string[] {
  const names: number[] = []
  let table: number | undefined
  for (let at = dynamic.offset; at < dynamic.offset + dynamic.bytes; at += 16) {
    const tag = view.getBigInt64(at, true)
    if (tag === TAG.end) break
    if (tag === TAG.names) table = fileOffset(readOffset(view, at + 8), segments)
    if (tag !== TAG.library) continue
    if (names.length === ELF_LIBRARIES_MAX) {
      throw new RangeError(`the file asks for more than ${ELF_LIBRARIES_MAX} libraries`)
    }
    names.push(readOffset(view, at + 8))
  }
  if (names.length > 0 && table === undefined) throw new RangeError('the file has no names')
  const file = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  return names.map((name) => readName(file, (table ?? 0) + name))
}

/** Converts a virtual address to a file offset. */
function fileOffset(address: number, segments: readonly Segment[]): number {
  const segment = segments.find(
    (one) =>
      one.type === SEGMENT.load && address >= one.address && address < one.address + one.bytes,
  )
  if (!segment) throw new RangeError(`address ${address} lies outside of the file`)
  return segment.offset + address - segment.address
}

/** Reads a 64-bit offset, which must be a safe integer. */
function readOffset(view: DataView, at: number): number {
  const value = view.getBigUint64(at, true)
  if (value > Number.MAX_SAFE_INTEGER) throw new RangeError(`offset ${value} is too large`)
  return Number(value)
}

function readName(file: Uint8Array, start: number): string {
  const end = file.subarray(0, start + NAME_BYTES_MAX + 1).indexOf(0, start)
  if (end < 0) throw new RangeError(`the name at ${start} has no end`)
  return new TextDecoder().decode(file.subarray(start, end))
}
