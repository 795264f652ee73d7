import { checkRange, type NumberRange } from '@mycelium/interface'
import { PAYLOAD_BYTES_MAX } from './constants.ts'
import type { DispatchConfig } from './core/dispatch-types.ts'

/** The limits and timeouts of a dispatcher. */
export interface TaskDispatcherInit {
  /**
   * The maximum number of unsettled tasks, 1..65,536.
   * @default 1,024
   */
  readonly tasksMax?: number
  /**
   * The maximum total size of their inputs, in bytes.
   * @default 268,435,456 (256 MiB)
   */
  readonly tasksBytesMax?: number
  /**
   * The maximum number of workers, one per channel, 1..4,096.
   * @default 256
   */
  readonly workersMax?: number
  /**
   * The maximum number of attempts per task, 1..16. More attempts survive more worker failures, but
   * a task that crashes its worker then crashes more of them.
   * @default 3
   */
  readonly attemptsMax?: number
  /**
   * The interval between pings to a worker, in ms, 100..60,000.
   * @default 1,000
   */
  readonly pingMs?: number
  /**
   * How long a worker may be silent before it is dropped, in ms: above `pingMs`, up to 600,000. A
   * longer time tolerates a slow network; a shorter one reassigns tasks sooner.
   * @default 5,000
   */
  readonly silenceMs?: number
  /**
   * The maximum size of an output, in bytes, up to 64 MiB.
   * @default 4,194,304 (4 MiB)
   */
  readonly outputBytesMax?: number
}

export interface TaskDispatcherConfig extends DispatchConfig {
  readonly outputBytesMax: number
}

const MIB = 1024 * 1024
const RANGES: Readonly<Record<keyof TaskDispatcherInit, NumberRange>> = {
  tasksMax: [1, 65_536],
  tasksBytesMax: [0, Number.MAX_SAFE_INTEGER],
  workersMax: [1, 4_096],
  attemptsMax: [1, 16],
  pingMs: [100, 60_000],
  silenceMs: [101, 600_000],
  outputBytesMax: [0, PAYLOAD_BYTES_MAX],
}

/** @throws {RangeError} a value out of bounds */
export function resolveDispatcherConfig(init: TaskDispatcherInit): TaskDispatcherConfig {
  const config: TaskDispatcherConfig = {
    tasksMax: init.tasksMax ?? 1_024,
    tasksBytesMax: init.tasksBytesMax ?? 256 * MIB,
    workersMax: init.workersMax ?? 256,
    attemptsMax: init.attemptsMax ?? 3,
    pingMs: init.pingMs ?? 1_000,
    silenceMs: init.silenceMs ?? 5_000,
    outputBytesMax: init.outputBytesMax ?? 4 * MIB,
  }
  for (const [name, range] of Object.entries(RANGES) as [keyof TaskDispatcherInit, NumberRange][]) {
    checkRange(name, config[name], range)
  }
  if (config.silenceMs <= config.pingMs) {
    throw new RangeError(`silenceMs must be more than pingMs, got ${config.silenceMs}`)
  }
  return Object.freeze(config)
}
