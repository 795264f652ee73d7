/**
 * Parses a WebAssembly module far enough to check that it is a valid task: its resources are
 * bounded and it can only compute. The engine validates the rest when it compiles the module.
 */
import {
  EXPORT_ALLOC,
  EXPORT_MEMORY,
  EXPORT_RUN,
  EXPORTS_MAX,
  FUNCTIONS_MAX,
  MODULE_BYTES_MAX,
  TABLE_ELEMENTS_MAX,
  TYPES_MAX,
} from '../constants.ts'
import { TaskModuleError } from '../errors.ts'
import { ByteReader, MalformedError } from './byte-reader.ts'
import { readValueType, skipInstruction } from './instructions.ts'

/** The memory that a module requires. */
export interface ModuleDemands {
  /** The initial memory size, in pages of 64 KiB. */
  readonly memoryPagesMin: number
  /** The maximum memory size, in pages of 64 KiB. */
  readonly memoryPagesMax: number
}

/** What must be known of a module to rewrite its code. */
export interface ModuleLayout {
  readonly demands: ModuleDemands
  /** The number of parameters of each function. */
  readonly parameterCounts: readonly number[]
  /** The maximum size of each table. */
  readonly elementsMax: readonly number[]
  /** The offset of the code section's length field, if there is a code section. */
  readonly codeOffset: number | undefined
}

/** `\0asm`, version 1. */
const HEAD: readonly number[] = [0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00]
const FUNCTION_TYPE = 0x60
const HAS_MAXIMUM = 0x01
const IS_SHARED = 0x02
const KIND_FUNCTION = 0
const KIND_MEMORY = 2
/** Parameters, an arrow, results; i32 is 0x7f, i64 is 0x7e. */
const ALLOC_TYPE = '7f>7f'
const RUN_TYPE = '7f,7f>7e'

const SECTION = {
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
 * Checks that a module is a valid task.
 * @throws {TaskModuleError} `ERR_TASKS_MODULE`, with the reason
 */
export function inspectModule(bytes: Uint8Array): ModuleDemands {
  return layoutOf(bytes).demands
}

/** @throws {TaskModuleError} as {@link inspectModule} */
export function layoutOf(bytes: Uint8Array): ModuleLayout {
  if (bytes.length > MODULE_BYTES_MAX) {
    throw new TaskModuleError(`${bytes.length} bytes, more than ${MODULE_BYTES_MAX}`)
  }
  try {
    return new ModuleInspection().inspect(bytes)
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error
    throw new TaskModuleError(error.message, { cause: error })
  }
}

class ModuleInspection {
  readonly #types: { readonly text: string; readonly parameterCount: number }[] = []
  /** The type index of each function. */
  readonly #functions: number[] = []
  readonly #exports: Map<string, { readonly kind: number; readonly index: number }> = new Map()
  #demands: ModuleDemands | undefined
  #elementsMax: readonly number[] = []

  inspect(bytes: Uint8Array): ModuleLayout {
    let codeOffset: number | undefined
    const file = new ByteReader(bytes)
    for (const byte of HEAD) {
      if (file.byte() !== byte) throw new MalformedError('it is not WebAssembly version 1')
    }
    while (!file.isAtEnd) {
      const id = file.byte()
      if (id === SECTION.code) codeOffset = file.offset
      const section = file.part(file.u32())
      if (this.#readSection(id, section) && !section.isAtEnd) {
        throw new MalformedError(`section ${id} is longer than its content`)
      }
    }
    if (this.#demands === undefined) throw new MalformedError('it declares no memory')
    this.#checkExports()
    const parameterCounts = this.#functions.map((type) => this.#types[type]?.parameterCount ?? 0)
    return { demands: this.#demands, parameterCounts, elementsMax: this.#elementsMax, codeOffset }
  }

  /** Parses one section. Returns false if its content is left for the engine to validate. */
  #readSection(id: number, section: ByteReader): boolean {
    switch (id) {
      case SECTION.type:
        for (let left = readCount(section, 'types', TYPES_MAX); left > 0; left--) {
          this.#readType(section)
        }
        return true
      case SECTION.import:
        if (section.u32() > 0) throw new MalformedError('it imports something')
        return true
      case SECTION.function:
        for (let left = readCount(section, 'functions', FUNCTIONS_MAX); left > 0; left--) {
          this.#functions.push(section.u32())
        }
        return true
      case SECTION.table:
        this.#elementsMax = readTables(section)
        return true
      case SECTION.memory:
        this.#readMemory(section)
        return true
      case SECTION.export:
        for (let left = readCount(section, 'exports', EXPORTS_MAX); left > 0; left--) {
          this.#readExport(section)
        }
        return true
      case SECTION.code:
        for (let count = section.u32(); count > 0; count--) checkBody(section.part(section.u32()))
        return true
      case SECTION.custom:
      case SECTION.global:
      case SECTION.start:
      case SECTION.element:
      case SECTION.data:
      case SECTION.dataCount:
        return false
      default:
        throw new MalformedError(`section ${id} is not allowed`)
    }
  }

  #readType(section: ByteReader): void {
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
    this.#types.push({ text, parameterCount: parameters.length })
  }

  #readMemory(section: ByteReader): void {
    if (section.u32() !== 1 || this.#demands !== undefined) {
      throw new MalformedError('it must have exactly one memory')
    }
    const { min, max } = readLimits(section, 'memory')
    this.#demands = { memoryPagesMin: min, memoryPagesMax: max }
  }

  #readExport(section: ByteReader): void {
    const name = section.text()
    this.#exports.set(name, { kind: section.byte(), index: section.u32() })
  }

  #checkExports(): void {
    if (this.#exports.get(EXPORT_MEMORY)?.kind !== KIND_MEMORY) {
      throw new MalformedError(`it must export its memory as ${EXPORT_MEMORY}`)
    }
    this.#checkFunction(EXPORT_ALLOC, ALLOC_TYPE, '(i32) -> i32')
    this.#checkFunction(EXPORT_RUN, RUN_TYPE, '(i32, i32) -> i64')
  }

  #checkFunction(name: string, type: string, shown: string): void {
    const { kind, index = -1 } = this.#exports.get(name) ?? {}
    const found = kind === KIND_FUNCTION ? this.#types[this.#functions[index] ?? -1] : undefined
    if (found?.text !== type) throw new MalformedError(`it must export ${name}: ${shown}`)
  }
}

function readCount(section: ByteReader, what: string, max: number): number {
  const count = section.u32()
  if (count > max) throw new MalformedError(`it has ${count} ${what}, more than ${max}`)
  return count
}

function readTables(section: ByteReader): number[] {
  const maxima: number[] = []
  for (let count = section.u32(); count > 0; count--) {
    readValueType(section)
    maxima.push(readLimits(section, 'table').max)
  }
  const elements = maxima.reduce((sum, max) => sum + max, 0)
  if (elements > TABLE_ELEMENTS_MAX) {
    throw new MalformedError(`its tables have ${elements} elements, over ${TABLE_ELEMENTS_MAX}`)
  }
  return maxima
}

function readLimits(section: ByteReader, what: string): { min: number; max: number } {
  const flags = section.byte()
  if ((flags & IS_SHARED) !== 0) throw new MalformedError(`its ${what} is shared`)
  if ((flags & HAS_MAXIMUM) === 0) throw new MalformedError(`its ${what} has no maximum`)
  if (flags !== HAS_MAXIMUM) throw new MalformedError(`its ${what} has 64-bit or unknown limits`)
  return { min: section.u32(), max: section.u32() }
}

function checkBody(body: ByteReader): void {
  for (let count = body.u32(); count > 0; count--) {
    body.u32() // the number of locals
    readValueType(body) // their type
  }
  while (!body.isAtEnd) skipInstruction(body)
}
