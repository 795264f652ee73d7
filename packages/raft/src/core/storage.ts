import type { Entry, HardState, LogIndex, Membership, Snapshot, Term } from './types.ts'

/**
 * The core's read access to the durable log. It is synchronous, because ticks never wait for a
 * disk, so implementations keep the data in memory.
 */
export interface LogStorage {
  /** The persisted term, vote and commit index. It is read once, at startup. */
  readonly hardState: HardState
  /** The membership in the snapshot. It is read once, at startup. */
  readonly membership: Membership
  /** The index of the first entry that has not been compacted. */
  readonly firstIndex: LogIndex
  /** The index of the last entry, or `firstIndex - 1` if there are none. */
  readonly lastIndex: LogIndex
  /** Returns the term of an entry from `firstIndex - 1` (the last compacted) on, or `undefined`. */
  term(index: LogIndex): Term | undefined
  /** Returns the entries `from`..`to - 1`, which exist: up to `bytesMax`, but at least one. */
  entries(from: LogIndex, to: LogIndex, bytesMax: number): readonly Entry[]
  /** Returns the newest snapshot, or `undefined` while none is available. */
  snapshot(): Snapshot | undefined
}

/** The fixed overhead that every byte limit adds to an entry's data. */
export const ENTRY_OVERHEAD_BYTES = 16
const CHANGE_BYTES = 64

/** Returns the size that an entry counts for in byte limits. */
export function bytesOf(entry: Pick<Entry, 'kind'> & { readonly data?: Uint8Array }): number {
  return ENTRY_OVERHEAD_BYTES + (entry.data?.byteLength ?? CHANGE_BYTES)
}

/** Returns the longest prefix of `entries` that fits in `bytesMax`, but at least one entry. */
export function limitBytes(entries: readonly Entry[], bytesMax: number): readonly Entry[] {
  let bytes = 0
  for (const [count, entry] of entries.entries()) {
    bytes += bytesOf(entry)
    if (bytes > bytesMax && count > 0) return entries.slice(0, count)
  }
  return entries
}
