/** Recovery: chooses a snapshot and builds the in-memory log from what was read from disk. */
import { InvariantError, LogIncompleteError } from '../errors.ts'
import type { ReferredSnapshot } from './log-items.ts'
import type { FoundLog } from './log-reader.ts'
import { segmentName } from './log-segments.ts'
import { EMPTY_MEMBERSHIP } from './membership.ts'
import { MemoryStorage } from './memory-storage.ts'
import type { LogIndex, Snapshot } from './types.ts'

/**
 * Returns true if the entries continue from a snapshot at `index`. For an older snapshot, they must
 * also reach the newest one.
 */
function reachesBack({ entries, snapshots }: FoundLog, index: LogIndex): boolean {
  const newest = snapshots.at(-1)?.id.index ?? 0
  const [first, last] = [entries.at(0)?.index, entries.at(-1)?.index]
  if (first === undefined || last === undefined) return index === newest
  return first <= index + 1 && (index === newest || last >= newest)
}

/**
 * Returns the snapshots from which the log can be recovered, newest first. The caller uses the
 * first readable one. The list is empty if the log needs no snapshot.
 *
 * @throws {LogIncompleteError} `ERR_RAFT_LOG_INCOMPLETE` if entries are missing
 */
export function usableSnapshots(found: FoundLog): readonly ReferredSnapshot[] {
  const { entries, segments, snapshots } = found
  if (!reachesBack(found, snapshots.at(-1)?.id.index ?? 0)) {
    const file = segmentName((segments.at(0)?.number ?? 1) - 1)
    throw new LogIncompleteError(file, `there is no entry before ${entries.at(0)?.index}`)
  }
  return snapshots.filter(({ id }) => reachesBack(found, id.index)).toReversed()
}

/**
 * Returns the snapshot chosen from {@link usableSnapshots}, after its predecessor if that exists.
 */
export function keptSnapshots(
  found: FoundLog,
  {
    taken,
    isThere,
  }: {
    readonly taken: ReferredSnapshot | undefined
    readonly isThere: (snapshot: ReferredSnapshot) => boolean
  },
): readonly ReferredSnapshot[] {
  if (taken === undefined) return []
  const older = usableSnapshots(found).find((one) => one.id.index < taken.id.index && isThere(one))
  return older === undefined ? [taken] : [older, taken]
}

/**
 * Builds the storage that the core reads.
 *
 * @param snapshot - the snapshot with its data; the log {@link reachesBack} to it
 * @throws {InvariantError} `ERR_RAFT_INVARIANT` if the snapshot and the log contradict each other
 */
export function storageOf(found: FoundLog, snapshot: Snapshot | undefined): MemoryStorage {
  const { entries, keepFrom } = found
  const newest = found.snapshots.at(-1)?.id.index ?? 0
  // A snapshot covers only committed entries, even if the commit index was never persisted.
  const commit = Math.max(found.hardState.commit, newest)
  const hardState = { ...found.hardState, commit }
  const index = snapshot?.id.index ?? 0
  const first = entries.at(0)?.index ?? index + 1
  const at = entries[index - first]
  if (snapshot !== undefined && at !== undefined && at.term !== snapshot.id.term) {
    throw new InvariantError(`entry ${index} has term ${at.term}, unlike its snapshot`)
  }
  const base = entries[Math.max(first, Math.min(keepFrom - 1, index)) - first]
  if (snapshot === undefined || at === undefined || base === undefined || base === at) {
    const storage = new MemoryStorage({ hardState, ...(snapshot && { snapshot }) })
    storage.append(entries.slice(Math.max(0, index + 1 - first)))
    return storage
  }
  const { term } = base
  const id = { term, index: base.index }
  const empty = { id, membership: EMPTY_MEMBERSHIP, data: new Uint8Array() }
  const storage = new MemoryStorage({ hardState, snapshot: empty })
  storage.append(entries.slice(base.index + 1 - first))
  storage.keep(snapshot)
  return storage
}
