/** Changes the list of a bridge's exports or imports. */
import { ConflictError, UsageError } from '@mycelium/component'
import { EXPORTS_MAX } from '../../constants.ts'

interface Named {
  readonly name: string
}

/** Adds an entry, or replaces the one of its name. @throws {ConflictError} the list is full */
export function withEntry<Entry extends Named>(
  entries: readonly Entry[],
  entry: Entry,
  what: 'exports' | 'imports',
): Entry[] {
  const others = entries.filter(({ name }) => name !== entry.name)
  if (others.length >= EXPORTS_MAX)
    throw new ConflictError(`a bridge has at most ${EXPORTS_MAX} ${what}`, {
      remedy: 'withdraw one',
    })
  return [...others, entry].sort((one, other) => (one.name < other.name ? -1 : 1))
}

/** @throws {UsageError} there is no such entry; its message begins with `absent` */
export function withoutEntry<Entry extends Named>(
  entries: readonly Entry[],
  name: string,
  absent: string,
): Entry[] {
  const others = entries.filter((one) => one.name !== name)
  if (others.length < entries.length) return others
  throw new UsageError(`the bridge ${absent} ${name}: see mycelium bridge list`)
}
