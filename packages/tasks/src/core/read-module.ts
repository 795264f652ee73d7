/** Reads the declarations of a WebAssembly module. The engine validates the rest. */
import { ByteReader, MalformedError } from './byte-reader.ts'
import { readValueType, skipInstruction } from './instructions.ts'

/** The initial and the maximum size of a memory or table. */
export interface SizeLimits {
  readonly min: number
  readonly max: number | undefined
}

/** An import. A function has a type index, and a memory has limits. */
export interface ModuleImport {
  readonly module: string
  readonly name: string
  readonly type?: number
  readonly memory?: SizeLimits
}

/** The declarations of a module. */
export interface ModuleOutline {
  readonly bytes: Uint8Array
  /** The offsets of each section's length field and content, without the custom sections. */
  readonly sections: ReadonlyMap<
    number,
    { readonly lengthOffset: number; readonly start: number; readonly end: number }
  >
  /** The function types. The text of `(i32, i32) -> i64` is `7f,7f>7e`. */
  readonly types: readonly { readonly text: string; readonly parameterCount: number }[]
  readonly imports: readonly ModuleImport[]
  /** The type index of each function that the module defines. */
  readonly functions: readonly number[]
  readonly tables: readonly (SizeLimits & { readonly type: number })[]
  /** The memory that the module defines. */
  readonly memory: SizeLimits | undefined
  readonly exports: ReadonlyMap<string, { readonly kind: number; readonly index: number }>
}

/** The limits that bound the memory used for reading. */
export interface OutlineLimits {
  readonly typesMax: number
  /** This also bounds the imports and the tables. */
  readonly functionsMax: number
  readonly exportsMax: number
}

/** `\0asm`, version 1. */
export const MODULE_HEAD: readonly number[] = [0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00]
const FUNCTION_TYPE = 0x60
const HAS_MAXIMUM = 0x01
const IS_SHARED = 0x02
const TAG_SECTION = 13
const ONE_MEMORY = 'it must have exactly one memory'

/** The kinds of imports and exports. */
export const KIND = { function: 0, table: 1, memory: 2, global: 3 } as const

/** The numbers of the sections. */
export const SECTION = {
  custom: 0,
  type: 1,
  import: 2,
  function: 3,
  table: 4,
  memory: 5,
  global: 6,
  export: 7,
  start: 8,
  element: 9,
  code: 10,
  data: 11,
  dataCount: 12,
} as const

/**
 * Reads a module without its functions' bodies.
 * @throws {MalformedError} if it is malformed, exceeds a limit or uses a forbidden feature
 */
export function readModule(bytes: Uint8Array, limits: OutlineLimits): ModuleOutline {
  const sections = readSections(bytes)
  const list = <T>(id: number, what: string, max: number, read: (from: ByteReader) => T): T[] => {
    const range = sections.get(id)
    if (range === undefined) return []
    const section = new ByteReader(bytes, range.start, range.end)
    const length = section.u32()
    if (id === SECTION.memory && length !== 1) throw new MalformedError(ONE_MEMORY)
    if (length > max) throw new MalformedError(`it has ${length} ${what}, more than ${max}`)
    const items = Array.from({ length }, () => read(section))
    checkEnd(id, section)
    return items
  }
  const { typesMax, functionsMax, exportsMax } = limits
  return {
    bytes,
    sections,
    types: list(SECTION.type, 'types', typesMax, readType),
    imports: list(SECTION.import, 'imports', functionsMax, readImport),
    functions: list(SECTION.function, 'functions', functionsMax, (from) => from.u32()),
    tables: list(SECTION.table, 'tables', functionsMax, readTable),
    memory: list(SECTION.memory, 'memories', 1, (from) => readLimits(from, 'memory'))[0],
    exports: new Map(
      list(SECTION.export, 'exports', exportsMax, (from) => [
        from.text(),
        { kind: from.byte(), index: from.u32() },
      ]),
    ),
  }
}

/** Yields a reader for the body of each function. */
export function* bodiesOf({ bytes, sections }: ModuleOutline): Generator<ByteReader> {
  const range = sections.get(SECTION.code)
  if (range === undefined) return
  const section = new ByteReader(bytes, range.start, range.end)
  for (let left = section.u32(); left > 0; left--) yield section.part(section.u32())
  checkEnd(SECTION.code, section)
}

/**
 * Checks that a module's functions use only the allowed types and instructions.
 * @param visit - receives the offset of each instruction before it is checked
 * @throws {MalformedError} if they do not
 */
export function checkCode(module: ModuleOutline, visit?: (offset: number) => void): void {
  for (const body of bodiesOf(module)) {
    for (let count = body.u32(); count > 0; count--) {
      body.u32() // the number of locals
      readValueType(body) // their type
    }
    while (!body.isAtEnd) {
      visit?.(body.offset)
      skipInstruction(body)
    }
  }
}

function readSections(bytes: Uint8Array): ModuleOutline['sections'] {
  const sections = new Map<number, { lengthOffset: number; start: number; end: number }>()
  const file = new ByteReader(bytes)
  for (const byte of MODULE_HEAD) {
    if (file.byte() !== byte) throw new MalformedError('it is not WebAssembly version 1')
  }
  while (!file.isAtEnd) {
    const id = file.byte()
    const lengthOffset = file.offset
    const start = file.part(file.u32()).offset
    if (id > SECTION.dataCount) {
      const feature = id === TAG_SECTION ? ', because it declares exceptions' : ''
      throw new MalformedError(`section ${id} is not allowed${feature}`)
    }
    if (sections.has(id)) {
      throw new MalformedError(id === SECTION.memory ? ONE_MEMORY : `section ${id} is repeated`)
    }
    if (id !== SECTION.custom) sections.set(id, { lengthOffset, start, end: file.offset })
  }
  return sections
}

function checkEnd(id: number, section: ByteReader): void {
  if (!section.isAtEnd) throw new MalformedError(`section ${id} is longer than its content`)
}

function readType(section: ByteReader): ModuleOutline['types'][number] {
  if (section.byte() !== FUNCTION_TYPE) throw new MalformedError('a type is not a function type')
  const readTypes = (): string[] => {
    const types: string[] = []
    for (let count = section.u32(); count > 0; count--) {
      types.push(readValueType(section).toString(16))
    }
    return types
  }
  const parameters = readTypes()
  const text = `${parameters.join()}>${readTypes().join()}`
  return { text, parameterCount: parameters.length }
}

function readImport(section: ByteReader): ModuleImport {
  const names = { module: section.text(), name: section.text() }
  const kind = section.byte()
  if (kind === KIND.function) return { ...names, type: section.u32() }
  if (kind === KIND.memory) return { ...names, memory: readLimits(section, 'memory') }
  if (kind === KIND.table) readTable(section)
  else {
    // A global has a type and a mutability, and a tag has an attribute and a type.
    section.byte()
    section.u32()
  }
  return names
}

function readTable(section: ByteReader): ModuleOutline['tables'][number] {
  return { type: readValueType(section), ...readLimits(section, 'table') }
}

function readLimits(section: ByteReader, what: string): SizeLimits {
  const flags = section.byte()
  if ((flags & IS_SHARED) !== 0) throw new MalformedError(`its ${what} is shared between threads`)
  if (flags > HAS_MAXIMUM) throw new MalformedError(`its ${what} has 64-bit or unknown limits`)
  return { min: section.u32(), max: flags === HAS_MAXIMUM ? section.u32() : undefined }
}
