/**
 * The file that holds the parts of the program (ADR 0028), as text: a line with the length of the
 * index, the index, then the parts, each a CommonJS module followed by the mark of its build.
 */

/** Beside `bin.js`. */
export const PACK_FILE = 'cli.pack'
/** Where stack traces and coverage see the parts. A checkout has them there, with source maps. */
export const PARTS_FOLDER = 'parts'
/** What parts call for `import` of a file outside: as long as that word, so source maps hold. */
export const IMPORT_NAME = '$mport'
/** What parts call for `process.dlopen`. */
export const DLOPEN_NAME = '$dlopen'
/** What parts read for `import.meta.url`. */
export const URL_NAME = '$url'

const HEAD_BYTES = 10

interface Index {
  readonly mark: string
  /** In bytes, from the end of the index. */
  readonly parts: Readonly<Record<string, readonly [start: number, size: number]>>
}

/** @param build - differs where the parts do */
export function writePack(parts: ReadonlyMap<string, string>, build: string): string {
  const mark = `\n// ${build}\n`
  const places: Record<string, [number, number]> = {}
  let start = 0
  for (const [name, code] of parts) {
    const size = Buffer.byteLength(code + mark)
    places[name] = [start, size]
    start += size
  }
  const index = `${JSON.stringify({ mark, parts: places } satisfies Index)}\n`
  const head = `${Buffer.byteLength(index)}\n`.padStart(HEAD_BYTES)
  return head + index + [...parts.values()].map((code) => code + mark).join('')
}

/** Reads the index now, and a part when it is asked for; that throws if the file is another. */
export function readPack(read: (start: number, size: number) => string): (name: string) => string {
  const indexBytes = Number(read(0, HEAD_BYTES))
  const { mark, parts } = JSON.parse(read(HEAD_BYTES, indexBytes)) as Index
  return (name) => {
    const [start, size] = parts[name] ?? [0, 0]
    const text = read(HEAD_BYTES + indexBytes + start, size)
    if (text.endsWith(mark)) return text.slice(0, -mark.length)
    throw new Error(`${PACK_FILE} was written over while this program ran: start it again`)
  }
}
