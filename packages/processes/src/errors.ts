import { KnownError } from '@mycelium/interface/errors'

/** The module is not a WASI program, or needs something that is not offered. */
export class ProcessModuleError extends KnownError<typeof ProcessModuleError> {
  static readonly kind = { name: 'ProcessModuleError', code: 'ERR_PROCESS_MODULE' } as const
}

/** The tool that prepares modules is missing or has failed. */
export class ProcessToolError extends KnownError<typeof ProcessToolError> {
  static readonly kind = { name: 'ProcessToolError', code: 'ERR_PROCESS_TOOL' } as const
}

/** The process table has no process of that name. */
export class ProcessNotFoundError extends KnownError<typeof ProcessNotFoundError> {
  static readonly kind = { name: 'ProcessNotFoundError', code: 'ERR_PROCESS_NOT_FOUND' } as const

  constructor(name: string, options?: ErrorOptions) {
    super(`there is no process ${name}`, options)
  }
}

/** The request does not fit the process as it is. Nothing was changed. */
export class ProcessConflictError extends KnownError<typeof ProcessConflictError> {
  static readonly kind = { name: 'ProcessConflictError', code: 'ERR_PROCESS_CONFLICT' } as const
}

/** Too few nodes have room for replicas, or too few replicas answer. */
export class ProcessUnavailableError extends KnownError<typeof ProcessUnavailableError> {
  static readonly kind = {
    name: 'ProcessUnavailableError',
    code: 'ERR_PROCESS_UNAVAILABLE',
  } as const
}
