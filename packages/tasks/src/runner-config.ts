import { availableParallelism } from 'node:os'
import { checkRange, type NumberRange } from '@mycelium/interface'
import { PAYLOAD_BYTES_MAX, TIMEOUT_MS_MAX } from './constants.ts'

/** Bounds of a runner. */
export interface TaskRunnerInit {
  /**
   * Tasks at a time, each in a thread of its own, 1..256. More: more tasks at once, and each takes
   * its memory. @default the machine's processors, less one
   */
  readonly threadsMax?: number
  /**
   * Tasks that wait for a thread, 0..65,536. More: bursts are taken; fewer: callers learn sooner
   * that they should ask elsewhere. @default 64
   */
  readonly queueMax?: number
  /** Bytes of the inputs that wait. @default 67,108,864 (64 MiB) */
  readonly queueBytesMax?: number
  /** Pages of 64 KiB of one task, 1..65,536. @default 1,024 (64 MiB) */
  readonly memoryPagesMax?: number
  /** Bytes of an input, up to 64 MiB. @default 4,194,304 (4 MiB) */
  readonly inputBytesMax?: number
  /** Bytes of an output, up to 64 MiB. @default 4,194,304 (4 MiB) */
  readonly outputBytesMax?: number
  /** Longest time that a caller may ask for, ms, up to an hour. @default 60,000 */
  readonly timeoutMsMax?: number
  /** Bytes of the modules that are kept compiled. @default 33,554,432 (32 MiB) */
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
