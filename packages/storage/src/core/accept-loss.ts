import type { NodeId } from '@mycelium/interface'
import { type CopyRecord, isInSync, type VolumeRecord } from './record.ts'

/**
 * Returns the record in which the replica on `node` is the only one in sync.
 *
 * Marks are never cleared while a replica is out of sync. A former replica that returns is
 * therefore compared wherever it may differ, and its newer writes are undone.
 */
export function acceptLoss(record: VolumeRecord, node: NodeId): VolumeRecord {
  const copies = record.copies.map(({ behind: _, ...copy }): CopyRecord => {
    if (copy.node === node) return { ...copy, state: 'in-sync' }
    return isInSync(copy) ? { ...copy, state: 'stale' } : copy
  })
  // No user may resume with what it remembers of the lost writes.
  return { ...record, continuity: record.continuity + 1, copies }
}
