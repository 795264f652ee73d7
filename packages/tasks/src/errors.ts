import type { NodeId } from '@mycelium/interface'
import { KnownError } from '@mycelium/interface/errors'

/** A module that is no task: it is malformed, imports something, or demands without bound. */
export class TaskModuleError extends KnownError<typeof TaskModuleError> {
  static readonly kind = { name: 'TaskModuleError', code: 'ERR_TASKS_MODULE' } as const
  readonly why: string

  constructor(why: string, options?: ErrorOptions) {
    super(`the module is no task: ${why}`, options)
    this.why = why
  }
}

/** What of a task may be too large. */
export const TASK_LIMITS = ['input bytes', 'output bytes', 'memory pages', 'timeout ms'] as const
export type TaskLimit = (typeof TASK_LIMITS)[number]

/** For people. */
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
    super(`the task has ${got} ${LIMIT_UNITS[what]}, at most ${max} are possible`, options)
    this.what = what
    this.got = got
    this.max = max
  }
}

export interface TaskLimitExcess {
  readonly got: number
  readonly max: number
}

/** The module trapped, or broke the rules of its exports: the same input does it again. */
export class TaskTrapError extends KnownError<typeof TaskTrapError> {
  static readonly kind = { name: 'TaskTrapError', code: 'ERR_TASKS_TRAP' } as const
  readonly why: string

  constructor(why: string, options?: ErrorOptions) {
    super(`the task trapped: ${why}`, options)
    this.why = why
  }
}

/** The task ran for longer than it may, and was ended. */
export class TaskTimeoutError extends KnownError<typeof TaskTimeoutError> {
  static readonly kind = { name: 'TaskTimeoutError', code: 'ERR_TASKS_TIMEOUT' } as const
  readonly timeoutMs: number

  constructor(timeoutMs: number, options?: ErrorOptions) {
    super(`the task did not end within ${timeoutMs} ms`, options)
    this.timeoutMs = timeoutMs
  }
}

/** The thread died under the task, as of the memory that its engine needed. */
export class TaskCrashedError extends KnownError<typeof TaskCrashedError> {
  static readonly kind = { name: 'TaskCrashedError', code: 'ERR_TASKS_CRASHED' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the thread of the task died: ${why}`, options)
  }
}

/** More tasks, or more bytes of theirs, wait than may. */
export class TaskQueueFullError extends KnownError<typeof TaskQueueFullError> {
  static readonly kind = { name: 'TaskQueueFullError', code: 'ERR_TASKS_QUEUE_FULL' } as const

  constructor(what: string, max: number, options?: ErrorOptions) {
    super(`no room for another task: ${max} ${what} wait`, options)
  }
}

/** The runner, the service or the dispatcher was stopped. */
export class TasksClosedError extends KnownError<typeof TasksClosedError> {
  static readonly kind = { name: 'TasksClosedError', code: 'ERR_TASKS_CLOSED' } as const

  constructor(what: string, options?: ErrorOptions) {
    super(`the ${what} was stopped`, options)
  }
}

/** Nobody who may and can compute the task came in time. */
export class TaskUnplacedError extends KnownError<typeof TaskUnplacedError> {
  static readonly kind = { name: 'TaskUnplacedError', code: 'ERR_TASKS_UNPLACED' } as const
  readonly deadlineMs: number

  constructor(deadlineMs: number, options?: ErrorOptions) {
    super(
      `no worker that suits the task is there, or had a place for it within ${deadlineMs} ms`,
      options,
    )
    this.deadlineMs = deadlineMs
  }
}

/** All workers that suit a verified task could be liars. */
export class TaskTooFewError extends KnownError<typeof TaskTooFewError> {
  static readonly kind = { name: 'TaskTooFewError', code: 'ERR_TASKS_TOO_FEW' } as const
  readonly got: number
  readonly liarsMax: number

  constructor(
    { got, liarsMax }: Pick<TaskTooFewError, 'got' | 'liarsMax'>,
    options?: ErrorOptions,
  ) {
    const needed = `${liarsMax + 1} workers, and ${2 * liarsMax + 1} to outvote liars`
    super(`verifying the task takes ${needed}; it has ${got}`, options)
    this.got = got
    this.liarsMax = liarsMax
  }
}

/** How one worker failed a task. */
export interface TaskAttempt {
  readonly worker: NodeId
  /** What it said (`ERR_TASKS_...`), or `lost`, `busy` or `no answer`. */
  readonly failure: string
}

/** Workers were tried, and none gave a result in time. */
export class TaskFailedError extends KnownError<typeof TaskFailedError> {
  static readonly kind = { name: 'TaskFailedError', code: 'ERR_TASKS_FAILED' } as const
  readonly attempts: readonly TaskAttempt[]

  constructor(attempts: readonly TaskAttempt[], options?: ErrorOptions) {
    const list = attempts.map(({ worker, failure }) => `${worker}: ${failure}`).join(', ')
    super(`no worker gave a result (${list || 'the first one still had time'})`, options)
    this.attempts = attempts
  }
}

/** The other end of a channel breaks the protocol; the channel is given up. */
export class TaskFrameError extends KnownError<typeof TaskFrameError> {
  static readonly kind = { name: 'TaskFrameError', code: 'ERR_TASKS_FRAME' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`bad frame: ${why}`, options)
  }
}
