import { KnownError } from '@mycelium/interface/errors'
import { CODE_OF_UNCODED } from './constants.ts'

/** The command line names something that does not exist or makes no sense. */
export class UsageError extends KnownError<typeof UsageError> {
  static readonly kind = { name: 'UsageError', code: 'ERR_NODE_USAGE' } as const
}

/** Somebody has what was asked for, or it is in use: nothing was changed. */
export class ConflictError extends KnownError<typeof ConflictError> {
  static readonly kind = { name: 'ConflictError', code: 'ERR_NODE_CONFLICT' } as const
}

/** The machine lacks something that the command needs; the message says what. */
export class NotReadyError extends KnownError<typeof NotReadyError> {
  static readonly kind = { name: 'NotReadyError', code: 'ERR_NODE_NOT_READY' } as const
  /** What to do, if that is known; the message ends with it. */
  readonly fix: string | undefined

  constructor(problem: string, options: ErrorOptions & { readonly fix?: string } = {}) {
    const { fix, ...rest } = options
    super(fix === undefined ? problem : `${problem}. To do: ${fix}`, rest)
    this.fix = fix
  }
}

/** Why a program ends that was not told to by its own work. */
export type EndCause =
  'SIGINT' | 'SIGTERM' | 'SIGHUP' | 'output closed' | 'output failed' | 'parent gone'

/** Somebody ended the program. Reason of the signal of `untilEnd`. */
export class EndedError extends KnownError<typeof EndedError> {
  static readonly kind = { name: 'EndedError', code: 'ERR_NODE_ENDED' } as const
  readonly endedBy: EndCause

  constructor(endedBy: EndCause) {
    super(`ended: ${endedBy}`)
    this.endedBy = endedBy
  }
}

/** A daemon answers on this socket already. */
export class AlreadyRunningError extends KnownError<typeof AlreadyRunningError> {
  static readonly kind = { name: 'AlreadyRunningError', code: 'ERR_NODE_ALREADY_RUNNING' } as const

  constructor(socket: string) {
    super(`a node runs already: it answers on ${socket}`)
  }
}

/** Nobody answers on the socket. */
export class NotRunningError extends KnownError<typeof NotRunningError> {
  static readonly kind = { name: 'NotRunningError', code: 'ERR_NODE_NOT_RUNNING' } as const

  constructor(socket: string, options?: ErrorOptions) {
    super(`no node runs here: nobody answers on ${socket}. To do: mycelium up`, options)
  }
}

/** Somebody listens on the socket of the daemon and says nothing: it stands still or is stopped. */
export class SilentError extends KnownError<typeof SilentError> {
  static readonly kind = { name: 'SilentError', code: 'ERR_NODE_SILENT' } as const

  constructor(socket: string, seconds: number) {
    super(
      `the daemon does not answer on ${socket}: nothing came in ${seconds} s, and whether it did ` +
        'what it was asked is unknown. To do: look whether it is stopped, or start it again',
    )
  }
}

/** The daemon went before it answered. Whether it did what it was asked is unknown. */
export class NoAnswerError extends KnownError<typeof NoAnswerError> {
  static readonly kind = { name: 'NoAnswerError', code: 'ERR_NODE_NO_ANSWER' } as const

  constructor(socket: string, why: string, options?: ErrorOptions) {
    super(
      `the daemon on ${socket} gave no answer (${why}), and whether it did what it was asked is ` +
        'unknown',
      options,
    )
  }
}

/** A file that must not be there yet. */
export class ExistsError extends KnownError<typeof ExistsError> {
  static readonly kind = { name: 'ExistsError', code: 'ERR_NODE_EXISTS' } as const

  constructor(path: string, options?: ErrorOptions) {
    super(`${path} exists already: choose another name, or remove it`, options)
  }
}

/** Of any error. */
export function codeOf(error: unknown): string {
  const { code } = error instanceof Error ? (error as { readonly code?: unknown }) : {}
  return typeof code === 'string' ? code : CODE_OF_UNCODED
}
