import type { NodeId } from '@mycelium/interface'
import { KnownError } from '@mycelium/interface/errors'

/** The module is not a valid task: it is malformed, has imports or has unbounded resources. */
export class TaskModuleError extends KnownError<typeof TaskModuleError> {
  static readonly kind = { name: 'TaskModuleError', code: 'ERR_TASKS_MODULE' } as const
  readonly why: string

  constructor(why: string, options?: ErrorOptions) {
    super(`the module is not a valid task: ${why}`, options)
    this.why = why
  }
}

/** The limits that a task can exceed. */
export const TASK_LIMITS = ['input bytes', 'output bytes', 'memory pages', 'timeout ms'] as const
export type TaskLimit = (typeof TASK_LIMITS)[number]

/** The unit of each limit, for error messages. */
const LIMIT_UNITS: Readonly<Record<TaskLimit, string>> = {
  'input bytes': 'bytes of input',
  'output bytes': 'bytes of output',
  'memory pages': 'pages of memory (64 KiB each)',
  'timeout ms': 'ms of time',
}

/** The task is larger than its own memory, the runner, or every worker allows. */
export class TaskLimitError extends KnownError<typeof TaskLimitError> {
  static readonly kind = { name: 'TaskLimitError', code: 'ERR_TASKS_LIMIT' } as const
  readonly what: TaskLimit
  readonly got: number
  readonly max: number

  constructor(what: TaskLimit, { got, max }: TaskLimitExcess, options?: ErrorOptions) {
    const size = what === 'memory pages' && max % 16 === 0 ? ` (${max / 16} MiB)` : ''
    super(`the task has ${got} ${LIMIT_UNITS[what]}, at most ${max}${size} are possible`, options)
    this.what = what
    this.got = got
    this.max = max
  }
}

/** The actual value and the limit that it exceeds. */
export interface TaskLimitExcess {
  readonly got: number
  readonly max: number
}

/** The module trapped or broke the calling convention. The same input will fail again. */
export class TaskTrapError extends KnownError<typeof TaskTrapError> {
  static readonly kind = { name: 'TaskTrapError', code: 'ERR_TASKS_TRAP' } as const
  readonly why: string

  constructor(why: string, options?: ErrorOptions) {
    super(`the task trapped: ${why}`, options)
    this.why = why
  }
}

/** The task exceeded its time limit and was terminated. */
export class TaskTimeoutError extends KnownError<typeof TaskTimeoutError> {
  static readonly kind = { name: 'TaskTimeoutError', code: 'ERR_TASKS_TIMEOUT' } as const
  readonly timeoutMs: number

  constructor(timeoutMs: number, options?: ErrorOptions) {
    super(`the task did not end within ${timeoutMs} ms`, options)
    this.timeoutMs = timeoutMs
  }
}

/** The task's thread crashed, for example because the engine ran out of memory. */
export class TaskCrashedError extends KnownError<typeof TaskCrashedError> {
  static readonly kind = { name: 'TaskCrashedError', code: 'ERR_TASKS_CRASHED' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the task's thread crashed: ${why}`, options)
  }
}

/** The queue has reached its limit on tasks or on input bytes. */
export class TaskQueueFullError extends KnownError<typeof TaskQueueFullError> {
  static readonly kind = { name: 'TaskQueueFullError', code: 'ERR_TASKS_QUEUE_FULL' } as const

  constructor(what: string, max: number, options?: ErrorOptions) {
    super(`the task queue is full: its limit is ${max} ${what}`, options)
  }
}

/** The runner, the service or the dispatcher was stopped. */
export class TasksClosedError extends KnownError<typeof TasksClosedError> {
  static readonly kind = { name: 'TasksClosedError', code: 'ERR_TASKS_CLOSED' } as const

  constructor(what: string, options?: ErrorOptions) {
    super(`the ${what} was stopped`, options)
  }
}

/** No suitable worker was available in time. */
export class TaskUnplacedError extends KnownError<typeof TaskUnplacedError> {
  static readonly kind = { name: 'TaskUnplacedError', code: 'ERR_TASKS_UNPLACED' } as const
  readonly deadlineMs: number

  constructor(deadlineMs: number, options?: ErrorOptions) {
    super('no suitable worker is connected, or had a free slot in time', options)
    this.deadlineMs = deadlineMs
  }
}

/** A verified task has so few suitable workers that all of them could be Byzantine. */
export class TaskTooFewError extends KnownError<typeof TaskTooFewError> {
  static readonly kind = { name: 'TaskTooFewError', code: 'ERR_TASKS_TOO_FEW' } as const
  readonly got: number
  readonly liarsMax: number

  constructor(
    { got, liarsMax }: Pick<TaskTooFewError, 'got' | 'liarsMax'>,
    options?: ErrorOptions,
  ) {
    const needed = `${liarsMax + 1} workers, and ${2 * liarsMax + 1} to outvote Byzantine ones`
    super(`verifying the task takes ${needed}; it has ${got}`, options)
    this.got = got
    this.liarsMax = liarsMax
  }
}

/** How one worker failed a task. */
export interface TaskAttempt {
  readonly worker: NodeId
  /** The worker's error code (`ERR_TASKS_...`), or `lost`, `busy` or `no answer`. */
  readonly failure: string
}

/** Workers were tried, and none gave a result in time. */
export class TaskFailedError extends KnownError<typeof TaskFailedError> {
  static readonly kind = { name: 'TaskFailedError', code: 'ERR_TASKS_FAILED' } as const
  readonly attempts: readonly TaskAttempt[]

  constructor(attempts: readonly TaskAttempt[], options?: ErrorOptions) {
    const list = attempts.map(({ worker, failure }) => `${worker}: ${failure}`).join(', ')
    super(
      `no worker gave a result (${list || 'the deadline passed during the first attempt'})`,
      options,
    )
    this.attempts = attempts
  }
}

/** A module, an input or an output that a task names by its hash is not available. */
export class TaskBlobError extends KnownError<typeof TaskBlobError> {
  static readonly kind = { name: 'TaskBlobError', code: 'ERR_TASKS_BLOB' } as const
  readonly hash: string

  constructor({ hash, why }: { hash: string; why: string }, options?: ErrorOptions) {
    super(`the blob ${hash} is not available: ${why}`, options)
    this.hash = hash
  }
}

/** The peer violated the protocol, and the channel is aborted. */
export class TaskFrameError extends KnownError<typeof TaskFrameError> {
  static readonly kind = { name: 'TaskFrameError', code: 'ERR_TASKS_FRAME' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`bad frame: ${why}`, options)
  }
}
