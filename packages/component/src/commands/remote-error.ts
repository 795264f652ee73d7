import { CodedError } from '@mycelium/interface'
import { EXIT_CONFLICT, EXIT_NOT_READY, EXIT_USAGE } from '../constants.ts'

/** The HTTP status for each exit code of a failed command. All other failures are 500. */
export const EXIT_CODE_STATUSES: readonly (readonly [exitCode: number, status: number])[] = [
  [EXIT_USAGE, 400],
  [EXIT_CONFLICT, 409],
  [EXIT_NOT_READY, 503],
]

/** The error that a daemon sends instead of a result. */
export interface Failure {
  readonly code: string
  readonly message: string
  /** The remedy that the message shows. Earlier releases do not send it. */
  readonly remedy?: string | undefined
  /** The messages of the cause chain, outermost first. */
  readonly causes?: readonly string[]
}

/** An error that the daemon reported. It keeps the daemon's code and message. */
export class RemoteError extends CodedError {
  override get name(): string {
    return 'RemoteError'
  }
  readonly code: string
  /** The exit code that the daemon chose, since it sees the whole error and not only its code. */
  readonly exitCode: number | undefined

  constructor({ code, message, remedy, causes = [] }: Failure, status: number) {
    const cause = causes.reduceRight<Error | undefined>(
      (inner, text) => new Error(text, inner && { cause: inner }),
      undefined,
    )
    super({ message, remedy }, cause && { cause })
    this.code = code
    this.exitCode = EXIT_CODE_STATUSES.find(([, known]) => known === status)?.[0]
  }
}
