/** What checks have found of the replicas that a record names, and what follows from that. */
import { type CopyRecord, isInSync, type VolumeRecord } from './record.ts'

/**
 * The result of checking a replica.
 * - `present`, `missing`: its node has checked for its files.
 * - `unchecked`: its node is connected, and has not answered yet.
 * - `silent`: its node is connected, and has not answered for a while, or cannot use its disk.
 * - `away`, `removed`: its node is not connected, or is no longer a member.
 */
export type ReplicaPresence = 'present' | 'missing' | 'unchecked' | 'silent' | 'away' | 'removed'

export interface CheckedCopy extends CopyRecord {
  readonly presence: ReplicaPresence
}

export interface CheckedRecord extends VolumeRecord {
  readonly copies: readonly CheckedCopy[]
}

export const isAnswering = ({ presence }: CheckedCopy): boolean =>
  presence === 'present' || presence === 'missing' || presence === 'unchecked'

/** Returns the record as it is now: a missing replica is not in sync, whatever was recorded. */
export function withPresence(
  record: VolumeRecord,
  presenceOf: (copy: CopyRecord) => ReplicaPresence,
): CheckedRecord {
  const copies = record.copies.map((copy): CheckedCopy => {
    const presence = presenceOf(copy)
    const isGone = presence === 'missing' && isInSync(copy)
    return { ...copy, presence, state: isGone ? 'stale' : copy.state }
  })
  return { ...record, copies }
}

/** Returns the stale replicas that a volume could continue from, the most recent one first. */
export function fallbacksOf({ copies }: CheckedRecord): CheckedCopy[] {
  return copies
    .filter((copy) => !isInSync(copy) && copy.disk !== '')
    .filter(({ presence }) => presence !== 'missing' && presence !== 'removed')
    .sort((one, other) => (other.behind?.since ?? 0) - (one.behind?.since ?? 0))
}
