import type { NodeId } from '@mycelium/interface'
import { COPIES_MAX } from '../constants.ts'
import { copyOn, type CopyRecord, isInSync, type VolumeRecord } from './record.ts'

/** This prefix and a disk's id fill a word of a message. Older releases see an unknown disk. */
const ABANDONED = 'old-'

/**
 * Returns the record in which the replica on `node` is the only one in sync.
 *
 * The replicas that may have newer writes are abandoned: their nodes count as having no files. A
 * node that returns sets those files aside, and gets a full copy.
 */
export function acceptLoss(record: VolumeRecord, node: NodeId): VolumeRecord {
  const since = copyOn(record, node)?.behind?.since ?? 0
  const newer = record.copies
    .filter((copy) => copy.node !== node && copy.disk !== '')
    .filter((copy) => isInSync(copy) || (copy.behind?.since ?? 0) > since)
    .map((copy) => ({ node: copy.node, disk: copy.disk }))
  const copies = record.copies.map(({ behind: _, ...copy }): CopyRecord => {
    if (copy.node === node) return { ...copy, state: 'in-sync' }
    const isNewer = newer.some((one) => one.node === copy.node)
    return isNewer ? { ...copy, disk: '', boot: '', state: 'stale' } : copy
  })
  const abandoned = [...(record.abandoned ?? []), ...newer].slice(-COPIES_MAX)
  // No user may resume with what it remembers of the lost writes.
  return { ...record, continuity: record.continuity + 1, copies, abandoned }
}

/** Returns the id of the files that a `hello` with this `disk` tells its replica to set aside. */
export const abandonedIn = (disk: string): string | undefined =>
  disk.startsWith(ABANDONED) ? disk.slice(ABANDONED.length) : undefined

/**
 * Returns the `disk` with which an owner greets the replica on a node.
 * @param ahead - the id of files there that must be set aside, whatever the record says
 */
export function diskToGreet(record: VolumeRecord, node: NodeId, ahead?: string): string {
  if (ahead !== undefined) return ABANDONED + ahead
  const abandoned = record.abandoned?.findLast((one) => one.node === node)
  return copyOn(record, node)?.disk || (abandoned ? ABANDONED + abandoned.disk : '')
}
