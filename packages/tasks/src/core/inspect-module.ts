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
import { MalformedError } from './byte-reader.ts'
import { checkCode, KIND, type ModuleOutline, readModule, type SizeLimits } from './read-module.ts'

/** The memory that a module requires. */
export interface ModuleDemands {
  /** The initial memory size, in pages of 64 KiB. */
  readonly memoryPagesMin: number
  /** The maximum memory size, in pages of 64 KiB. */
  readonly memoryPagesMax: number
}

/** Parameters, an arrow, results; i32 is 0x7f, i64 is 0x7e. */
const ALLOC_TYPE = '7f>7f'
const RUN_TYPE = '7f,7f>7e'

const OUTLINE_LIMITS = { typesMax: TYPES_MAX, functionsMax: FUNCTIONS_MAX, exportsMax: EXPORTS_MAX }

/**
 * True unless a file is a module without imports and without `_start`. A WASI host gives the better
 * reason for refusing any other file.
 */
export function isCommand(bytes: Uint8Array): boolean {
  try {
    const { imports, exports } = readModule(bytes, OUTLINE_LIMITS)
    return imports.length > 0 || exports.has('_start')
  } catch (error) {
    if (error instanceof MalformedError) return true
    throw error
  }
}

/**
 * Checks that a module is a valid task.
 * @throws {TaskModuleError} `ERR_TASKS_MODULE`, with the reason
 */
export function inspectModule(bytes: Uint8Array): ModuleDemands {
  return outlineOfTask(bytes).demands
}

/** @throws {TaskModuleError} as {@link inspectModule} */
export function outlineOfTask(
  bytes: Uint8Array,
): ModuleOutline & { readonly demands: ModuleDemands } {
  if (bytes.length > MODULE_BYTES_MAX) {
    throw new TaskModuleError(`${bytes.length} bytes, more than ${MODULE_BYTES_MAX}`)
  }
  return refusingMalformed(() => {
    const module = readModule(bytes, OUTLINE_LIMITS)
    const { imports, tables, memory } = module
    if (imports.length > 0) throw new MalformedError('it imports something')
    const elements = tables.reduce((sum, table) => sum + maximumOf(table, 'table'), 0)
    if (elements > TABLE_ELEMENTS_MAX) {
      throw new MalformedError(`its tables have ${elements} elements, over ${TABLE_ELEMENTS_MAX}`)
    }
    if (memory === undefined) throw new MalformedError('it declares no memory')
    const demands = { memoryPagesMin: memory.min, memoryPagesMax: maximumOf(memory, 'memory') }
    checkCode(module)
    checkExports(module)
    return { ...module, demands }
  })
}

/** Runs a function, and turns its {@link MalformedError} into a {@link TaskModuleError}. */
export function refusingMalformed<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error
    throw new TaskModuleError(error.message, { cause: error })
  }
}

function maximumOf({ max }: SizeLimits, what: string): number {
  if (max === undefined) throw new MalformedError(`its ${what} has no maximum`)
  return max
}

function checkExports({ exports, types, functions }: ModuleOutline): void {
  if (exports.get(EXPORT_MEMORY)?.kind !== KIND.memory) {
    throw new MalformedError(`it must export its memory as ${EXPORT_MEMORY}`)
  }
  const checkFunction = (name: string, type: string, shown: string): void => {
    const { kind, index = -1 } = exports.get(name) ?? {}
    const found = kind === KIND.function ? types[functions[index] ?? -1] : undefined
    if (found?.text !== type) throw new MalformedError(`it must export ${name}: ${shown}`)
  }
  checkFunction(EXPORT_ALLOC, ALLOC_TYPE, '(i32) -> i32')
  checkFunction(EXPORT_RUN, RUN_TYPE, '(i32, i32) -> i64')
}
