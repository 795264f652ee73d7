import {
  ByteReader,
  ByteWriter,
  type Code,
  leb128,
  MODULE_HEAD,
  type ModuleOutline,
  SECTION,
} from '@mycelium/tasks/core'

const ORDER = [
  'type',
  'import',
  'function',
  'table',
  'memory',
  'global',
  'export',
  'start',
  'element',
  'dataCount',
  'code',
  'data',
] as const
type SectionName = (typeof ORDER)[number]

const FUNCTION_TYPE = 0x60
const END = 0x0b

/** Encodes a name with its length. */
export function encodeName(name: string): Code {
  const bytes = new TextEncoder().encode(name)
  return [...leb128(bytes.length), ...bytes]
}

/** Changes the sections of a module. It only appends, so all indexes stay valid. */
export class ModuleEditor {
  /** Every section begins with a number, which for a list is its length. */
  readonly #sections: Map<SectionName, { count: number; parts: ArrayLike<number>[] }> = new Map()
  readonly #importedFunctionCount: number

  /** Takes all sections of the module, apart from the custom ones. */
  constructor({ bytes, sections, imports }: ModuleOutline) {
    this.#importedFunctionCount = imports.filter(({ type }) => type !== undefined).length
    for (const name of ORDER) {
      const range = sections.get(SECTION[name])
      if (range !== undefined) this.replace(name, bytes.subarray(range.start, range.end))
    }
  }

  /** Returns the first number of a section, if that exists. */
  firstNumberOf(name: SectionName): number | undefined {
    return this.#sections.get(name)?.count
  }

  replace(name: SectionName, content: Uint8Array): void {
    const reader = new ByteReader(content)
    this.#sections.set(name, { count: reader.u32(), parts: [content.subarray(reader.offset)] })
  }

  remove(name: SectionName): void {
    this.#sections.delete(name)
  }

  /** Appends an item to a section, and returns its index there. */
  append(name: SectionName, item: Code): number {
    const section = this.#sections.getOrInsertComputed(name, () => ({ count: 0, parts: [] }))
    section.parts.push(item)
    return section.count++
  }

  /** The index that the next added function gets. */
  get nextFunction(): number {
    return this.#importedFunctionCount + (this.firstNumberOf('function') ?? 0)
  }

  /** Adds a function without locals, and returns its index. */
  addFunction(code: Code, { takes = [], gives = [] }: { takes?: Code; gives?: Code } = {}): number {
    const index = this.nextFunction
    const type = this.append('type', [
      FUNCTION_TYPE,
      takes.length,
      ...takes,
      gives.length,
      ...gives,
    ])
    this.append('function', leb128(type))
    this.append('code', [...leb128(code.length + 2), 0, ...code, END])
    return index
  }

  addExport(name: string, { kind, index }: { kind: number; index: number }): void {
    this.append('export', [...encodeName(name), kind, ...leb128(index)])
  }

  encode(bytesMax: number): Uint8Array {
    const file = new ByteWriter(bytesMax).add(MODULE_HEAD)
    for (const name of ORDER) {
      const section = this.#sections.get(name)
      if (section === undefined) continue
      const parts = [leb128(section.count), ...section.parts]
      file.add([SECTION[name]], leb128(parts.reduce((sum, part) => sum + part.length, 0)))
      for (const part of parts) file.add(part)
    }
    return file.bytes.slice()
  }
}
