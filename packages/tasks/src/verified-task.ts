/** Packs a module and its input as a task of `@mycelium/consensus`, and runs it on a worker. */
import type { Task } from '@mycelium/consensus'
import type { AbortOptions } from '@mycelium/interface'
import { MODULE_CACHE_BYTES_MAX, MODULE_CACHE_ENTRIES_MAX } from './constants.ts'
import { makeDeterministic } from './core/deterministic.ts'
import { ModuleCache } from './core/module-cache.ts'
import { TaskFrameError, TaskModuleError, TaskTrapError } from './errors.ts'
import type { WholeTask } from './result-verifier.ts'
import {
  bytesOfModule,
  hashOfModule,
  loadTaskModule,
  ModuleReference,
  type TaskModule,
} from './task-module.ts'
import type { TaskRunner } from './task-runner.ts'

/** The program name under which workers sign results. Any change to outputs needs a new name. */
const PROGRAM = 'mycelium-wasm/1'
/** The same for a task by hash, whose input and output are manifests. */
export const MANIFEST_PROGRAM = 'mycelium-manifest/1'
/** The header has three 32-bit numbers: the timeout, the output limit and the module size. */
const HEADER_BYTES = 12

/** Packs a task. The input includes the module, so that a later judge has everything it needs. */
export function packTask(task: WholeTask): Task {
  if (task.module instanceof ModuleReference)
    return { program: MANIFEST_PROGRAM, input: task.input }
  const head = Buffer.alloc(HEADER_BYTES)
  head.writeUInt32LE(task.timeoutMs, 0)
  head.writeUInt32LE(task.outputBytesMax, 4)
  head.writeUInt32LE(task.module.byteLength, 8)
  return { program: PROGRAM, input: Buffer.concat([head, bytesOfModule(task.module), task.input]) }
}

/**
 * Returns the `compute` function of `createVerifier` for a worker. The worker makes each module
 * deterministic itself, because a Byzantine requester could omit that step to frame it.
 */
export function computeWith(
  runner: TaskRunner,
): (task: Task, options: AbortOptions) => Promise<Uint8Array> {
  const moduleCache = new ModuleCache<TaskModule>({
    bytesMax: MODULE_CACHE_BYTES_MAX,
    modulesMax: MODULE_CACHE_ENTRIES_MAX,
  })
  return async ({ program, input }, options) => {
    const packed = Buffer.from(input.buffer, input.byteOffset, input.length)
    const inputAt = packed.length < HEADER_BYTES ? Infinity : HEADER_BYTES + packed.readUInt32LE(8)
    if (program !== PROGRAM || inputAt > packed.length) {
      throw new TaskFrameError(`it is not a task of ${PROGRAM}`)
    }
    const limits = { timeoutMs: packed.readUInt32LE(0), outputBytesMax: packed.readUInt32LE(4) }
    const binary = input.subarray(HEADER_BYTES, inputAt)
    const hash = hashOfModule(binary)
    try {
      const module = moduleCache.use(hash) ?? loadTaskModule(makeDeterministic(binary))
      moduleCache.put(hash, module, module.byteLength)
      return await runner.run(module, input.subarray(inputAt), { ...options, ...limits })
    } catch (error) {
      throw asFailure(error)
    }
  }
}

/** Prepares an error for the requester, which rebuilds it from only its code and message. */
export function asFailure(error: unknown): unknown {
  if (!(error instanceof TaskTrapError || error instanceof TaskModuleError)) return error
  return Object.assign(new Error(error.why, { cause: error }), { code: error.code })
}
