import { availableParallelism } from 'node:os'
import { checkRange, type NumberRange } from '@mycelium/interface'
import { PAYLOAD_BYTES_MAX, TIMEOUT_MS_MAX } from './constants.ts'

/** The limits of a runner. */
export interface TaskRunnerInit {
  /**
   * The maximum number of concurrent tasks, 1..256. Each has its own thread and memory.
   * @default the number of CPUs minus one
   */
  readonly threadsMax?: number
  /**
   * The maximum number of tasks waiting for a thread, 0..65,536. A longer queue absorbs bursts; a
   * shorter one tells callers sooner to go elsewhere.
   * @default 64
   */
  readonly queueMax?: number
  /**
   * The maximum total size of queued inputs, in bytes.
   * @default 67,108,864 (64 MiB)
   */
  readonly queueBytesMax?: number
  /**
   * The maximum memory of one task, in pages of 64 KiB, 1..65,536.
   * @default 1,024 (64 MiB)
   */
  readonly memoryPagesMax?: number
  /**
   * The maximum size of an input, in bytes, up to 64 MiB.
   * @default 4,194,304 (4 MiB)
   */
  readonly inputBytesMax?: number
  /**
   * The maximum size of an output, in bytes, up to 64 MiB.
   * @default 4,194,304 (4 MiB)
   */
  readonly outputBytesMax?: number
  /**
   * The longest timeout that a caller may request, in ms, up to an hour.
   * @default 60,000
   */
  readonly timeoutMsMax?: number
  /**
   * The size of the cache of compiled modules, in bytes.
   * @default 33,554,432 (32 MiB)
   */
  readonly cacheBytesMax?: number
}

export type TaskRunnerConfig = Readonly<Required<TaskRunnerInit>>

const MIB = 1024 * 1024

/** @throws {RangeError} a value out of bounds */
export function resolveRunnerConfig(init: TaskRunnerInit): TaskRunnerConfig {
  const config: TaskRunnerConfig = {
    threadsMax: init.threadsMax ?? Math.max(1, availableParallelism() - 1),
    queueMax: init.queueMax ?? 64,
    queueBytesMax: init.queueBytesMax ?? 64 * MIB,
    memoryPagesMax: init.memoryPagesMax ?? 1_024,
    inputBytesMax: init.inputBytesMax ?? 4 * MIB,
    outputBytesMax: init.outputBytesMax ?? 4 * MIB,
    timeoutMsMax: init.timeoutMsMax ?? 60_000,
    cacheBytesMax: init.cacheBytesMax ?? 32 * MIB,
  }
  for (const [name, range] of Object.entries(RANGES) as [keyof TaskRunnerInit, NumberRange][]) {
    checkRange(name, config[name], range)
  }
  return Object.freeze(config)
}

const RANGES: Readonly<Record<keyof TaskRunnerInit, NumberRange>> = {
  threadsMax: [1, 256],
  queueMax: [0, 65_536],
  queueBytesMax: [0, Number.MAX_SAFE_INTEGER],
  memoryPagesMax: [1, 65_536],
  inputBytesMax: [0, PAYLOAD_BYTES_MAX],
  outputBytesMax: [0, PAYLOAD_BYTES_MAX],
  timeoutMsMax: [1, TIMEOUT_MS_MAX],
  cacheBytesMax: [0, Number.MAX_SAFE_INTEGER],
}
