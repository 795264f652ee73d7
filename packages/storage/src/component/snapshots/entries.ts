/** Changes to a list of snapshots, with the errors that users see. */
import { randomBytes } from 'node:crypto'
import { ConflictError, UsageError } from '@mycelium/component'
import type { UnixMs } from '@mycelium/interface'
import {
  freeSnapshotName,
  keptSnapshots,
  type SnapshotEntry,
  type SnapshotList,
  takenSnapshots,
  USER_SNAPSHOTS_MAX,
} from '../../core/snapshot-list.ts'
import { snapshotName } from '../definitions/snapshot-schemas.ts'
import type { NewSnapshot } from '../snapshot-types.ts'

const STEMS: Partial<Record<SnapshotEntry['reason'], string>> = {
  user: 'snapshot',
  backup: 'backup',
  clone: 'clone',
}

type Named = SnapshotList & { readonly name: string }

export const newSnapshotId = (): string => randomBytes(8).toString('hex')
/** Returns false for a snapshot that someone else has named, such as Ceph's administrator. */
export const isOwnSnapshotId = (id: string): boolean => /^[0-9a-f]{16}$/.test(id)

/** Returns the entries that have not expired, and one more that is not taken yet. */
export function withNewSnapshot(
  disk: Named,
  { id, name, reason, details }: NewSnapshot & { readonly id: string },
  now: UnixMs,
): SnapshotEntry[] {
  const kept = keptSnapshots(disk, now)
  // A write whose outcome was unknown is being repeated.
  if (kept.some((entry) => entry.id === id)) return kept
  const complaint = name === undefined ? undefined : snapshotName.safeParse(name).error?.issues[0]
  if (complaint) throw new UsageError(`the name of a snapshot ${complaint.message}`)
  if (takenSnapshots(disk, now).some((entry) => entry.name === name))
    throw new ConflictError(`${disk.name} has a snapshot ${name} already: choose another name`)
  // This replaces an attempt of the same name that has not finished.
  const others = kept.filter((entry) => entry.name !== name)
  if (
    reason === 'user' &&
    others.filter((one) => one.reason === reason).length >= USER_SNAPSHOTS_MAX
  ) {
    throw new ConflictError(
      `${disk.name} has ${USER_SNAPSHOTS_MAX} snapshots, which is the limit`,
      { remedy: `mycelium snapshot rm ${disk.name} SNAPSHOT` },
    )
  }
  const stamp = new Date(now).toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-')
  const stem = `${STEMS[reason] ?? `before-${reason}`}-${stamp}`
  const time = Math.floor(now)
  return [...others, { id, name: name ?? freeSnapshotName(others, stem), time, reason, details }]
}

/** Returns the entries in which that snapshot counts as taken. */
export function withTakenSnapshot(
  { name, snapshots = [] }: Named,
  { id, sizeBytes }: { readonly id: string; readonly sizeBytes: number },
): SnapshotEntry[] {
  if (!snapshots.some((entry) => entry.id === id))
    throw new ConflictError(`the snapshots of ${name} were changed meanwhile: try again`)
  return snapshots.map((entry) => (entry.id === id ? { ...entry, sizeBytes } : entry))
}

/** Returns the entries without that snapshot. */
export function withoutSnapshot(
  { name, snapshots = [], rollback }: Named,
  id: string,
): SnapshotEntry[] {
  if (id === rollback?.to || id === rollback?.undo)
    throw new ConflictError(`the unfinished rollback of ${name} needs this snapshot`)
  return snapshots.filter((entry) => entry.id !== id)
}

/** @throws {UsageError} the disk has no snapshot of that name */
export function findSnapshot(
  disk: Named,
  name: string,
  now: UnixMs,
): SnapshotEntry & { readonly sizeBytes: number } {
  const found = takenSnapshots(disk, now).find((entry) => entry.name === name)
  if (found) return found
  throw new UsageError(
    `${disk.name} has no snapshot ${name}: see mycelium snapshot list ${disk.name}`,
  )
}
