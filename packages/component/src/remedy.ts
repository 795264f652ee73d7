/** Adds advice to error messages, for failing disks and damaged files in the data directory. */
import { diskRefusalOf } from '@mycelium/disk'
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
export function withRemedy(thrown: unknown, remedyOf?: RemedyOf): string {
  const error = firstOf(thrown)
  if (!(error instanceof Error)) return String(error)
  const { message } = error
  if (message.includes('To do: ')) return message
  const refusal = diskRefusalOf(error)
  const cause = refusal === undefined || message.includes(refusal.words) ? '' : `: ${refusal.words}`
  const remedy = refusal === undefined ? remedyOf?.(error) : OF_DISKS[refusal.kind]
  return remedy === undefined ? message : `${message}${cause}. To do: ${remedy}`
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
