/**
 * The list of a disk's snapshots, as the definition of a volume or a VM stores it. The list decides
 * which snapshots exist: an entry is written before its snapshot is taken, and a machine deletes
 * the files of a snapshot that has no entry.
 */
import type { UnixMs } from '@mycelium/interface'

/** Why a snapshot was taken, which decides how long it stays. */
export const SNAPSHOT_REASONS = ['user', 'deploy', 'update', 'rollback', 'backup', 'clone'] as const
export type SnapshotReason = (typeof SNAPSHOT_REASONS)[number]

/** The most snapshots that users may keep of one disk. The files have room for the others. */
export const USER_SNAPSHOTS_MAX = 32
/** How many of the snapshots from before a deploy, an update or a rollback stay. */
const BEFORE_CHANGE_MAX = 3
const BEFORE_CHANGE: readonly SnapshotReason[] = ['deploy', 'update', 'rollback']
const HOUR_MS = 3_600_000
const WEEK_MS = 7 * 24 * HOUR_MS

export interface SnapshotEntry {
  /** The name of its files. No other snapshot ever has it, so equal ids mean equal content. */
  readonly id: string
  readonly name: string
  readonly time: UnixMs
  readonly reason: SnapshotReason
  /** The size of the disk. It is absent until the snapshot has been taken. */
  readonly sizeBytes?: number | undefined
  /** What its taker needs for a rollback or a clone, as JSON. */
  readonly details?: unknown
}

/** The fields of a definition that are about snapshots. */
export interface SnapshotList<Entry extends SnapshotEntry = SnapshotEntry> {
  /** Oldest first. */
  readonly snapshots?: readonly Entry[] | undefined
  /** An unfinished rollback: the ids of its target, and of the snapshot that undoes it. */
  readonly rollback?: { readonly to: string; readonly undo: string } | undefined
}

/** Returns the entries that have not expired, including those that are still being taken. */
export function keptSnapshots<Entry extends SnapshotEntry>(
  { snapshots = [], rollback }: SnapshotList<Entry>,
  now: UnixMs,
): Entry[] {
  const recent = snapshots
    .filter(({ reason, sizeBytes }) => BEFORE_CHANGE.includes(reason) && sizeBytes !== undefined)
    .slice(-BEFORE_CHANGE_MAX)
  return snapshots.filter((entry) => {
    const { id, reason, time, sizeBytes } = entry
    if (id === rollback?.to || id === rollback?.undo) return true
    // Its taker has died. The margin is for clocks that differ.
    if (sizeBytes === undefined) return now < time + HOUR_MS
    if (reason === 'user' || reason === 'backup') return true
    return now < time + WEEK_MS && (reason === 'clone' || recent.includes(entry))
  })
}

/** Returns the snapshots that can be used. */
export function takenSnapshots<Entry extends SnapshotEntry>(
  list: SnapshotList<Entry>,
  now: UnixMs,
): (Entry & { readonly sizeBytes: number })[] {
  return keptSnapshots(list, now).filter(
    (entry): entry is Entry & { readonly sizeBytes: number } => entry.sizeBytes !== undefined,
  )
}

/** Returns the first of `stem`, `stem-2`, `stem-3` and so on that no entry has. */
export function freeSnapshotName(entries: readonly SnapshotEntry[], stem: string): string {
  for (let count = 1; ; count++) {
    const name = count === 1 ? stem : `${stem}-${count}`
    if (!entries.some((entry) => entry.name === name)) return name
  }
}
