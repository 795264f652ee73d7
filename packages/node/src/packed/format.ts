/**
 * The format of the pack file, which holds the parts of the program (ADR 0028): a line with the
 * length of the index, the index, and then the entries, each followed by a build marker. An entry
 * is either a part (a CommonJS module, as the source of a function of {@link PARAMETERS}) or a
 * part's bytecode. The index and bytecode are comments, so the file is valid JavaScript for tools
 * that inspect packages.
 */

/** The name of the pack file, which is next to `bin.js`. */
export const PACK_FILE = 'cli.js'
/**
 * The directory of the parts in stack traces and coverage. In a checkout it exists, with source
 * maps.
 */
export const PARTS_FOLDER = 'parts'
/** Replaces `import` of an external file in parts. Its equal length keeps source maps valid. */
export const IMPORT_NAME = '$mport'
/** Replaces `process.dlopen` in parts. */
export const DLOPEN_NAME = '$dlopen'
/** Replaces `import.meta.url` in parts. */
export const URL_NAME = '$url'

/** The parameters of the function that wraps each part. */
export const PARAMETERS: readonly string[] = [
  'module',
  'exports',
  'require',
  IMPORT_NAME,
  DLOPEN_NAME,
  URL_NAME,
]

/** The kinds of process that have their own bytecode, because their V8 flags differ. */
export type ProcessKind = 'command' | 'daemon'

/**
 * Returns the name of a part's bytecode entry. It is specific to this architecture and V8 version.
 */
export function bytecodeName(part: string, kind: ProcessKind): string {
  return `${part}.${kind}-${process.arch}-${process.versions.v8}.bytecode`
}

const HEAD_BYTES = 10
const COMMENT = '//'

const isBytecode = (name: string): boolean => name.endsWith('.bytecode')

interface Index {
  readonly mark: string
  /** The byte range of each entry, relative to the end of the index. */
  readonly places: Readonly<Record<string, readonly [start: number, size: number]>>
}

/**
 * Serializes a pack file.
 * @param build - an id that changes whenever the entries do
 */
export function writePack(entries: ReadonlyMap<string, Buffer>, build: string): Buffer {
  const mark = `\n;// ${build}\n`
  const texts = [...entries].map(
    ([name, bytes]) =>
      [name, isBytecode(name) ? Buffer.from(COMMENT + bytes.toString('base64')) : bytes] as const,
  )
  const places: Record<string, [number, number]> = {}
  let start = 0
  for (const [name, { length }] of texts) {
    places[name] = [start, length]
    start += length + mark.length
  }
  const index = `;${COMMENT}${JSON.stringify({ mark, places } satisfies Index)}\n`
  const head = `${Buffer.byteLength(index)}\n`.padStart(HEAD_BYTES)
  const marked = texts.flatMap(([, bytes]) => [bytes, Buffer.from(mark)])
  return Buffer.concat([Buffer.from(head + index), ...marked])
}

/**
 * Reads the index and returns an entry reader, which throws if the file has been overwritten since.
 */
export function readPack(
  read: (start: number, size: number) => Buffer,
): (name: string) => Buffer | undefined {
  const indexBytes = Number(read(0, HEAD_BYTES).toString())
  const index = read(HEAD_BYTES, indexBytes).toString()
  const { mark, places } = JSON.parse(index.slice(index.indexOf('{'))) as Index
  return (name) => {
    const place = places[name]
    if (place === undefined) return undefined
    const [start, size] = place
    const bytes = read(HEAD_BYTES + indexBytes + start, size + mark.length)
    if (bytes.toString('latin1', size) !== mark) {
      throw new Error(`${PACK_FILE} was written over while this program ran: start it again`)
    }
    if (!isBytecode(name)) return bytes.subarray(0, size)
    return Buffer.from(bytes.toString('latin1', COMMENT.length, size), 'base64')
  }
}
