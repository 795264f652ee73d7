/** What a prepared module imports and exports, in version 1 (ADR 0117). */
import {
  MalformedError,
  type ModuleImport,
  type ModuleOutline,
  readModule,
} from '@mycelium/tasks/core'

/** The size of a page of WebAssembly's memory. */
export const PAGE_BYTES = 65_536
/**
 * The size of the thread's stack, and of the start of the memory that a snapshot borrows for the
 * unwound stack. The engine's memory is never smaller, whatever size the program sees.
 */
export const STACK_BYTES: number = 4 * 2 ** 20
/** The most table elements. They lie in the thread's heap, and Go's HTTP server has 9,500. */
const TABLE_ELEMENTS_MAX = 500_000
const OUTLINE_LIMITS = { typesMax: 100_000, functionsMax: 500_000, exportsMax: 100_000 }

/** The import of the memory, which also marks a module as prepared. */
export const MEMORY_IMPORT = { module: 'mycelium_process_1', name: 'memory' } as const

export interface PreparedExports {
  _start(): void
  /** The memory size that the program sees. */
  readonly page_count: { value: number }
  /** The size beyond which `memory.grow` returns -1. The host lowers it as the files grow. */
  readonly pages_max: { value: number }
  /** This is set before the trap that follows when the machine refuses more memory. */
  readonly is_exhausted: { value: number }
  /** Writes the mutable globals to the start of the memory, and returns their size. */
  save_globals(): number
  load_globals(): void
  asyncify_start_unwind(at: number): void
  asyncify_stop_unwind(): void
  asyncify_start_rewind(at: number): void
  asyncify_stop_rewind(): void
}

/**
 * Reads the declarations of a program.
 * @throws {MalformedError} if it is malformed or its tables are too large
 */
export function readProgram(bytes: Uint8Array): ModuleOutline {
  const module = readModule(bytes, OUTLINE_LIMITS)
  const elements = module.tables.reduce((sum, { min }) => sum + min, 0)
  if (elements > TABLE_ELEMENTS_MAX) {
    throw new MalformedError(`its tables have ${elements} elements, over ${TABLE_ELEMENTS_MAX}`)
  }
  return module
}

/** Returns a module's import of the memory, if it is prepared and so has nothing else to grow. */
export function preparedImportOf({
  imports,
  memory,
  tables,
}: ModuleOutline): ModuleImport | undefined {
  if (memory !== undefined || tables.some(({ min, max }) => min !== max)) return undefined
  return imports.find(
    ({ module, name }) => module === MEMORY_IMPORT.module && name === MEMORY_IMPORT.name,
  )
}
