/** What checks have found of the replicas that a record names, and what follows from that. */
import { type CopyRecord, isInSync, type VolumeRecord } from './record.ts'

/**
 * The result of checking a replica.
 * - `present`, `missing`: its node has checked for its files.
 * - `unchecked`: its node is connected, and has not answered yet.
 * - `silent`: its node is connected, and has not answered for a while, or cannot use its disk.
 * - `away`, `removed`: its node is not connected, or is no longer a member.
 */
export type CopyPresence = 'present' | 'missing' | 'unchecked' | 'silent' | 'away' | 'removed'

export interface CheckedCopy extends CopyRecord {
  readonly finding: CopyPresence
}

export interface CheckedRecord extends VolumeRecord {
  readonly copies: readonly CheckedCopy[]
}

export const isAnswering = ({ finding }: CheckedCopy): boolean =>
  finding === 'present' || finding === 'missing' || finding === 'unchecked'

/** Returns the record as it is now: a missing replica is not in sync, whatever was recorded. */
export function withFindings(
  record: VolumeRecord,
  findingOf: (copy: CopyRecord) => CopyPresence,
): CheckedRecord {
  const copies = record.copies.map((copy): CheckedCopy => {
    const finding = findingOf(copy)
    const isGone = finding === 'missing' && isInSync(copy)
    return { ...copy, finding, state: isGone ? 'stale' : copy.state }
  })
  return { ...record, copies }
}

/** Returns the stale replicas that a volume could continue from, the most recent one first. */
export function fallbacksOf({ copies }: CheckedRecord): CheckedCopy[] {
  return copies
    .filter((copy) => !isInSync(copy) && copy.disk !== '')
    .filter(({ finding }) => finding !== 'missing' && finding !== 'removed')
    .sort((one, other) => (other.behind?.since ?? 0) - (one.behind?.since ?? 0))
}
