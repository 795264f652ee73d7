import { type AbortOptions, checkRange, type NodeId } from '@mycelium/interface'
import { CAPABILITIES_MAX, TIMEOUT_MS_MAX } from './constants.ts'
import type { Capability, TaskDemand } from './core/dispatch-types.ts'
import type { ResultVerifier } from './result-verifier.ts'
import { bytesOfModule, ModuleReference, type TaskModule } from './task-module.ts'

export interface DispatchOptions extends AbortOptions {
  /**
   * Required capabilities, at most 64, each at this version or higher.
   * @default none
   */
  readonly requires?: readonly Capability[]
  /**
   * How long the task may run on a worker, in ms, up to an hour.
   * @default 10,000
   */
  readonly timeoutMs?: number
  /**
   * The time by which the task settles in any case, in ms, up to a day.
   * @default 60,000
   */
  readonly deadlineMs?: number
  /**
   * Whether to wait for a suitable worker to connect. If false, the task rejects as soon as no
   * connected worker is suitable, with `ERR_TASKS_LIMIT` if it exceeds all their limits.
   * @default true
   */
  readonly waitsForWorkers?: boolean
  /**
   * The nodes that must not run the task.
   * @default none
   */
  readonly without?: readonly NodeId[]
  /**
   * Decides what is accepted as this task's result.
   * @default the dispatcher's
   */
  readonly verifier?: ResultVerifier
}

const TIMEOUT_MS_DEFAULT = 10_000
const DEADLINE_MS_DEFAULT = 60_000
export const DEADLINE_MS_MAX = 86_400_000

/**
 * @throws {RangeError} an option is out of bounds
 * @throws {TypeError} `module` is not from `loadTaskModule`
 */
export function demandOf(
  module: TaskModule,
  input: Uint8Array,
  options: DispatchOptions,
): TaskDemand {
  const {
    requires = [],
    timeoutMs = TIMEOUT_MS_DEFAULT,
    deadlineMs = DEADLINE_MS_DEFAULT,
    waitsForWorkers = true,
    without = [],
  } = options
  checkRange('timeoutMs', timeoutMs, [1, TIMEOUT_MS_MAX])
  checkRange('deadlineMs', deadlineMs, [1, DEADLINE_MS_MAX])
  checkRange('requires.length', requires.length, [0, CAPABILITIES_MAX])
  return {
    module: module.hash,
    ...(module instanceof ModuleReference
      ? { moduleBytes: module.byteLength, setupMs: module.setupMs }
      : { moduleBytes: bytesOfModule(module).length }),
    inputBytes: input.length,
    memoryPagesMax: module.memoryPagesMax,
    timeoutMs,
    deadlineMs,
    requires,
    without,
    waitsForWorkers,
  }
}

export function withoutAlso(demand: TaskDemand, nodes: readonly NodeId[]): TaskDemand {
  return { ...demand, without: [...demand.without, ...nodes] }
}
