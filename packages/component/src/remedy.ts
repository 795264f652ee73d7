/** Adds advice to error messages, for failing disks and damaged files in the data directory. */
import { diskRefusalOf } from '@mycelium/disk'
import { advise, type Advised, advisedOf, toDo } from '@mycelium/interface/errors'
import { OF_DISKS } from './constants.ts'

/**
 * Returns advice for an error. It goes by the error's code, because a client of the daemon does not
 * load the error's class.
 */
export type RemedyOf = (error: Error & { readonly path?: string }) => string | undefined

/**
 * Returns an error's message, followed by the disk error and the advice where they are known.
 *
 * @param remedyOf - gives the advice for errors that are not disk errors
 */
export function explainError(thrown: unknown, remedyOf?: RemedyOf): Advised {
  const error = firstOf(thrown)
  if (!(error instanceof Error)) return { message: String(error) }
  const own = advisedOf(error)
  if (own.remedy !== undefined) return own
  const { message } = error
  const refusal = diskRefusalOf(error)
  const cause = refusal === undefined || message.includes(refusal.words) ? '' : `: ${refusal.words}`
  const remedy = refusal === undefined ? remedyOf?.(error) : OF_DISKS[refusal.kind]
  if (remedy === undefined) return own
  // A message that repeats another one, or is of an earlier release, may show a remedy already.
  if (message.includes(toDo('', remedy))) return { message, remedy }
  return message.includes(toDo('', '')) ? own : advise(`${message}${cause}`, remedy)
}

/** Returns the message of {@link explainError}, for text that is only shown. */
export function withRemedy(thrown: unknown, remedyOf?: RemedyOf): string {
  return explainError(thrown, remedyOf).message
}

/**
 * Unwraps a `SuppressedError` to the original error. It is thrown when work fails and then its
 * cleanup fails too, as on a full disk, and its own message names neither.
 */
export function firstOf(thrown: unknown): unknown {
  return thrown instanceof Error && 'suppressed' in thrown ? firstOf(thrown.suppressed) : thrown
}

/** The advice for a command that a light node or a client node may not run. */
export const NEEDS_FULL_NODE =
  'run this on a full node, or make this node one: on a full node, mycelium node type NODE full'
