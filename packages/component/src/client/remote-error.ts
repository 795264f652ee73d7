import { CodedError } from '@mycelium/interface'
import { EXIT_CONFLICT, EXIT_NOT_READY, EXIT_USAGE } from '../constants.ts'

/** Statuses of HTTP that say how a command failed: each with its exit code. Others are 500. */
export const EXIT_CODE_STATUSES: readonly (readonly [exitCode: number, status: number])[] = [
  [EXIT_USAGE, 400],
  [EXIT_CONFLICT, 409],
  [EXIT_NOT_READY, 503],
]

/** What a daemon says in place of a result. */
export interface Failure {
  readonly code: string
  readonly message: string
  /** What led to it, one after the other. */
  readonly causes?: readonly string[]
}

/** What a daemon answered instead of a result; code and message are its own. */
export class RemoteError extends CodedError {
  override get name(): string {
    return 'RemoteError'
  }
  readonly code: string
  /** As the daemon knows it, which sees more of the error than its code. */
  readonly exitCode: number | undefined

  constructor({ code, message, causes = [] }: Failure, status: number) {
    const cause = causes.reduceRight<Error | undefined>(
      (inner, text) => new Error(text, inner && { cause: inner }),
      undefined,
    )
    super(message, cause && { cause })
    this.code = code
    this.exitCode = EXIT_CODE_STATUSES.find(([, known]) => known === status)?.[0]
  }
}
