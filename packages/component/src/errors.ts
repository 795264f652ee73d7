/** The errors that any command of a node may report. */
import { type Advised, KnownError, type RemedyOptions } from '@mycelium/interface/errors'
import { CODE_OF_UNCODED } from './constants.ts'

/** The command line is invalid or names something that does not exist. */
export class UsageError extends KnownError<typeof UsageError> {
  static readonly kind = { name: 'UsageError', code: 'ERR_NODE_USAGE' } as const
}

/** The requested resource is taken or in use. Nothing was changed. */
export class ConflictError extends KnownError<typeof ConflictError> {
  static readonly kind = { name: 'ConflictError', code: 'ERR_NODE_CONFLICT' } as const
}

/**
 * A caller from the network has no valid key or lacks the role that the command needs, or the
 * command works only on a node.
 */
export class ForbiddenError extends KnownError<typeof ForbiddenError> {
  static readonly kind = { name: 'ForbiddenError', code: 'ERR_NODE_FORBIDDEN' } as const
}

/**
 * The machine lacks something that the command needs, or access to the daemon is denied. The
 * message says which.
 */
export class NotReadyError extends KnownError<typeof NotReadyError> {
  static readonly kind = { name: 'NotReadyError', code: 'ERR_NODE_NOT_READY' } as const
  /** The same as `remedy`, under the name of earlier releases. */
  readonly fix: string | undefined

  constructor(problem: string | Advised, options: RemedyOptions & { readonly fix?: string } = {}) {
    super(problem, { remedy: options.fix, ...options })
    this.fix = this.remedy
  }
}

/** The external events that can stop a program. */
export type EndCause =
  | 'SIGINT'
  | 'SIGTERM'
  | 'SIGHUP'
  | 'output closed'
  | 'output failed'
  | 'parent gone'

/** The program was stopped from outside, and `endedBy` says by what. */
export class EndedError extends KnownError<typeof EndedError> {
  static readonly kind = { name: 'EndedError', code: 'ERR_NODE_ENDED' } as const
  readonly endedBy: EndCause

  constructor(endedBy: EndCause) {
    super(`ended: ${endedBy}`)
    this.endedBy = endedBy
  }
}

/** A daemon is already listening on the socket. */
export class AlreadyRunningError extends KnownError<typeof AlreadyRunningError> {
  static readonly kind = { name: 'AlreadyRunningError', code: 'ERR_NODE_ALREADY_RUNNING' } as const

  constructor(socket: string) {
    super(`a node is already running on ${socket}`)
  }
}

/** No daemon is listening on the socket. */
export class NotRunningError extends KnownError<typeof NotRunningError> {
  static readonly kind = { name: 'NotRunningError', code: 'ERR_NODE_NOT_RUNNING' } as const

  constructor(socket: string, options?: ErrorOptions) {
    super(`no node runs here: nothing answers on ${socket}`, { ...options, remedy: 'mycelium up' })
  }
}

/** `mycelium shutdown` has stopped the daemon. Its process only waits to start it again. */
export class ShutDownError extends KnownError<typeof ShutDownError> {
  static readonly kind = { name: 'ShutDownError', code: 'ERR_NODE_SHUT_DOWN' } as const

  constructor() {
    super('this node is shut down', { remedy: 'mycelium resume --all' })
  }
}

/**
 * The daemon's socket is open, but the daemon has sent nothing for 15 s, or longer for a slow
 * command. It is hung or paused.
 */
export class SilentError extends KnownError<typeof SilentError> {
  static readonly kind = { name: 'SilentError', code: 'ERR_NODE_SILENT' } as const

  constructor(socket: string, seconds: number) {
    super(
      `the daemon does not answer on ${socket}: no response in ${seconds} s, so the outcome ` +
        'is unknown',
      { remedy: 'check whether the daemon is paused, or restart it' },
    )
  }
}

/** The daemon disconnected before it responded. The outcome of the request is unknown. */
export class NoAnswerError extends KnownError<typeof NoAnswerError> {
  static readonly kind = { name: 'NoAnswerError', code: 'ERR_NODE_NO_ANSWER' } as const

  constructor(socket: string, why: string, options?: ErrorOptions) {
    super(`the daemon on ${socket} gave no answer (${why}), so the outcome is unknown`, options)
  }
}

/** A file that was to be created already exists. */
export class ExistsError extends KnownError<typeof ExistsError> {
  static readonly kind = { name: 'ExistsError', code: 'ERR_NODE_EXISTS' } as const

  constructor(path: string, options?: ErrorOptions) {
    super(`${path} exists already: choose another name, or remove it`, options)
  }
}

/** Returns the code of any thrown value, or `ERR_NODE_FAILED` if it has none. */
export function codeOf(error: unknown): string {
  const { code } = error instanceof Error ? (error as { readonly code?: unknown }) : {}
  return typeof code === 'string' ? code : CODE_OF_UNCODED
}
