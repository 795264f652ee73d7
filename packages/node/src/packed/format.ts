/**
 * The file that holds the parts of the program (ADR 0028): a line with the length of the
 * index, the index, then entries, each followed by the mark of its build. An entry is a part (a
 * CommonJS module, as the text of a function of {@link PARAMETERS}) or the bytecode of one.
 * For tools that read a package it is valid JavaScript: index and bytecode are comments.
 */

/** Beside `bin.js`. */
export const PACK_FILE = 'cli.js'
/** Where stack traces and coverage see the parts. A checkout has them there, with source maps. */
export const PARTS_FOLDER = 'parts'
/** What parts call for `import` of a file outside: as long as that word, so source maps hold. */
export const IMPORT_NAME = '$mport'
/** What parts call for `process.dlopen`. */
export const DLOPEN_NAME = '$dlopen'
/** What parts read for `import.meta.url`. */
export const URL_NAME = '$url'

export const PARAMETERS: readonly string[] = [
  'module',
  'exports',
  'require',
  IMPORT_NAME,
  DLOPEN_NAME,
  URL_NAME,
]

/** Of the entry with what this V8 compiles from a part. Another V8 finds none. */
export function bytecodeName(part: string): string {
  return `${part}.${process.arch}-${process.versions.v8}.bytecode`
}

const HEAD_BYTES = 10
const COMMENT = '//'

const isBytecode = (name: string): boolean => name.endsWith('.bytecode')

interface Index {
  readonly mark: string
  /** In bytes, from the end of the index. */
  readonly places: Readonly<Record<string, readonly [start: number, size: number]>>
}

/** @param build - differs where the entries do */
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

/** Reads the index now, and an entry when it is asked for; that throws if the file is another. */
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
