/** What to do about a disk that takes nothing, and about damaged files of the data folder. */
import { type DiskRefusal, diskRefusalOf } from '@mycelium/disk'

/** What to do, by the code of an error: who only asks a daemon does not load its class. */
export type RemedyOf = (error: Error & { readonly path?: string }) => string | undefined

export const OF_DISKS: Readonly<Record<DiskRefusal['kind'], string>> = {
  full: 'make room on the disk',
  'read-only': 'mount the disk for writing (dmesg tells whether errors have made it read-only)',
  broken: 'check the disk (dmesg tells what fails)',
}

/**
 * The message of an error, with what its disk said and what to do, where that is known.
 *
 * @param remedyOf - for errors that are not of a disk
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

/** Where work fails and then its clearing up, as on a full disk, what is thrown names neither. */
export function firstOf(thrown: unknown): unknown {
  return thrown instanceof Error && 'suppressed' in thrown ? firstOf(thrown.suppressed) : thrown
}
