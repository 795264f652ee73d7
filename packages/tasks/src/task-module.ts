import { createHash } from 'node:crypto'
import { checkType } from '@mycelium/interface/arguments'
import { inspectModule, type ModuleDemands } from './core/inspect-module.ts'

/** A module that was checked to be a valid task. Only {@link loadTaskModule} creates one. */
export interface TaskModule extends ModuleDemands {
  /** The SHA-256 of the binary in lower-case hex, which identifies the module everywhere. */
  readonly hash: string
  /** The size of the binary in bytes, at most 8 MiB. */
  readonly byteLength: number
}

/** SHA-256, in lower-case hex. */
export function hashOfModule(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

class LoadedModule implements TaskModule {
  readonly hash: string
  readonly memoryPagesMin: number
  readonly memoryPagesMax: number
  readonly #bytes: Uint8Array<ArrayBuffer>

  constructor(bytes: Uint8Array<ArrayBuffer>, { memoryPagesMin, memoryPagesMax }: ModuleDemands) {
    this.#bytes = bytes
    this.hash = hashOfModule(bytes)
    this.memoryPagesMin = memoryPagesMin
    this.memoryPagesMax = memoryPagesMax
  }

  get byteLength(): number {
    return this.#bytes.length
  }

  static bytesOf(module: TaskModule): Uint8Array<ArrayBuffer> {
    if (module instanceof LoadedModule) return module.#bytes
    throw new TypeError('module must come from loadTaskModule')
  }
}

/** A module that workers fetch by its hash. The input of its task is an encoded manifest. */
export class ModuleReference implements TaskModule {
  readonly hash: string
  readonly byteLength: number
  readonly memoryPagesMin: number = 0
  readonly memoryPagesMax: number
  /** How long a worker may take besides the task's own time limit. */
  readonly setupMs: number

  constructor(init: Omit<ModuleReference, 'memoryPagesMin'>) {
    this.hash = init.hash
    this.byteLength = init.byteLength
    this.memoryPagesMax = init.memoryPagesMax
    this.setupMs = init.setupMs
  }
}

/**
 * Reads a WebAssembly binary, which is copied, and checks that it is a task: no imports, one memory
 * with a maximum, the exports that the README names, no threads and no relaxed SIMD. Synchronous,
 * about 12 ms per MiB of code: load a module once and use it often.
 *
 * @throws {TaskModuleError} `ERR_TASKS_MODULE`, with the reason
 */
export function loadTaskModule(bytes: Uint8Array): TaskModule {
  checkType('bytes', bytes, 'bytes')
  const own = Uint8Array.from(bytes)
  return new LoadedModule(own, inspectModule(own))
}

/**
 * Returns the binary, which must not be modified.
 * @throws {TypeError} `module` is not from `loadTaskModule`
 */
export function bytesOfModule(module: TaskModule): Uint8Array<ArrayBuffer> {
  return LoadedModule.bytesOf(module)
}
