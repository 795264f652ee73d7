import { KnownError, messageOf } from '@mycelium/interface/errors'
import { type Remark, findingLine, inReadingOrder } from './core/model/outline.ts'

/** A project's files have settings that cannot work. The message has a line for each. */
export class ProjectRefusedError extends KnownError<typeof ProjectRefusedError> {
  static readonly kind = {
    name: 'ProjectRefusedError',
    code: 'ERR_COMPOSE_PROJECT_REFUSED',
  } as const
  /** All findings, including the warnings, which often explain the cause. */
  readonly findings: readonly Remark[]

  constructor(findings: readonly Remark[]) {
    const ordered = inReadingOrder(findings)
    const refusals = ordered.filter(({ severity }) => severity === 'refusal')
    const { remedy } = refusals.find((one) => one.remedy) ?? {}
    super({ message: refusals.map(findingLine).join(';\n'), remedy })
    this.findings = ordered
  }
}

/** A password is not set, and a deploy would replace the value that the project has. */
export class PasswordMissingError extends KnownError<typeof PasswordMissingError> {
  static readonly kind = {
    name: 'PasswordMissingError',
    code: 'ERR_COMPOSE_PASSWORD_MISSING',
  } as const
  /** The names of the variables. */
  readonly names: readonly string[]

  constructor(names: readonly string[], why: string) {
    const [verb, pronoun] = names.length === 1 ? ['is', 'it'] : ['are', 'each']
    super(`${names.join(', ')} ${verb} not set, but ${why}`, {
      remedy: `set ${pronoun} in .env; ${names[0]}= leaves it empty`,
    })
    this.names = names
  }
}

/** The connection to the engine failed or broke. All that runs no command is safe to retry. */
export class EngineUnreachableError extends KnownError<typeof EngineUnreachableError> {
  static readonly kind = {
    name: 'EngineUnreachableError',
    code: 'ERR_COMPOSE_ENGINE_UNREACHABLE',
  } as const

  constructor(cause: unknown) {
    const why = messageOf(cause)
    super(`the project's engine does not answer (${why}): try again`, { cause })
  }
}

/** The engine returned an error or a malformed response. */
export class EngineRefusedError extends KnownError<typeof EngineRefusedError> {
  static readonly kind = { name: 'EngineRefusedError', code: 'ERR_COMPOSE_ENGINE_REFUSED' } as const
  /** The HTTP status, if the error was an HTTP response. */
  readonly status: number | undefined

  constructor(message: string, status?: number) {
    super(message)
    this.status = status
  }
}

/** An image, a build or a service failed. The message says which, why, and what to do. */
export class ComposeFailedError extends KnownError<typeof ComposeFailedError> {
  static readonly kind = { name: 'ComposeFailedError', code: 'ERR_COMPOSE_FAILED' } as const
}

/** The project has no such service, or the operation needs it to be running and it is not. */
export class NoServiceError extends KnownError<typeof NoServiceError> {
  static readonly kind = { name: 'NoServiceError', code: 'ERR_COMPOSE_NO_SERVICE' } as const
}

/** The guest has no version to which a revert could return. Nothing was changed. */
export class NoEarlierVersionError extends KnownError<typeof NoEarlierVersionError> {
  static readonly kind = {
    name: 'NoEarlierVersionError',
    code: 'ERR_COMPOSE_NO_EARLIER_VERSION',
  } as const

  constructor(why: string) {
    super(`the project has no earlier version: ${why}`, {
      remedy: 'deploy the files that you want',
    })
  }
}

/** A path or a volume does not exist, or does not allow the operation. Nothing was changed. */
export class DataRefusedError extends KnownError<typeof DataRefusedError> {
  static readonly kind = { name: 'DataRefusedError', code: 'ERR_COMPOSE_DATA_REFUSED' } as const
}

/** A copy failed after it had begun, so its destination may have only a part of the data. */
export class CopyIncompleteError extends KnownError<typeof CopyIncompleteError> {
  static readonly kind = {
    name: 'CopyIncompleteError',
    code: 'ERR_COMPOSE_COPY_INCOMPLETE',
  } as const
}
