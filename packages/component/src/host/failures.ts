/** Maps errors to exit codes and messages. */
import type { JoinError } from '@mycelium/identity'
import type { Advised } from '@mycelium/interface/errors'
import { RemoteError } from '../commands/remote-error.ts'
import type { Words } from '../contract/component.ts'
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_NOT_READY } from '../constants.ts'
import { codeOf } from '../errors.ts'
import { explainError } from '../remedy.ts'

interface Worded {
  /** The words of all components. The first that knows an error decides. */
  readonly words: readonly Words[]
}

/** Returns the exit code for an error other than a request to end the program. */
export function exitCodeOf(error: unknown, { words }: Worded): number {
  if (error instanceof RemoteError && error.exitCode !== undefined) return error.exitCode
  // Another process is listening on the node's address.
  if (error instanceof Error && 'isInUse' in error && error.isInUse === true) return EXIT_CONFLICT
  if (isUnreached(error)) return EXIT_NOT_READY
  const known = words.flatMap(({ exitCodes = {} }) => Object.entries(exitCodes))
  return known.find(([code]) => code === codeOf(error))?.[1] ?? EXIT_FAILED
}

/** Returns an error's message, followed by a fix if a component knows one. */
export function messageWithRemedy(error: unknown, { words }: Worded): string {
  return explainWith(error, { words }).message
}

/** Returns that message, with the fix as a field. */
export function explainWith(error: unknown, { words }: Worded): Advised {
  return explainError(error, (one) => words.map(({ remedyOf }) => remedyOf?.(one)).find(Boolean))
}

/**
 * True if a join failed because the token's nodes were unreachable or because of clock skew, rather
 * than being denied.
 */
function isUnreached(error: unknown): boolean {
  if (codeOf(error) !== 'ERR_IDENTITY_JOIN') return false
  const { reason } = error as JoinError
  return reason === undefined || reason === 'certificate-not-yet-valid'
}
