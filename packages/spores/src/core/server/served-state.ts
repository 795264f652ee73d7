import type { KeyRange, KeyValue, NodeId, Revision } from '@mycelium/interface'
import { LEASES_OPENED_KEY } from '../../constants.ts'
import type { ChangeBatch, LeaseId } from '../protocol/model.ts'

/** What the server reads from the locally applied state. */
export interface ServedState {
  readonly revision: Revision
  readonly compactRevision: Revision
  readonly epochFloor: bigint
  readonly stateBytes: number
  readonly quotaBytes: number
  /** Reads a page. The server requests only revisions that exist. */
  range(
    range: KeyRange,
    options: { readonly revision?: Revision; readonly limit: number },
  ): { readonly items: readonly KeyValue[]; readonly more: boolean }
  changesFrom(
    range: KeyRange,
    from: Revision,
  ): { readonly batches: readonly ChangeBatch[]; readonly next: Revision }
  includes(range: KeyRange, key: string): boolean
  /** Returns the keys that `revision` changed. */
  changedKeys(revision: Revision): readonly string[]
  leases(): Iterable<readonly [LeaseId, number]>
  ttlMsOf(leaseId: LeaseId): number | undefined
  isLeaseOfAnother(leaseId: LeaseId, node: NodeId): boolean
}

/** Returns whether the state was restored, and the longest TTL has not been waited out since. */
export function awaitsLeases(state: Pick<ServedState, 'epochFloor' | 'range'>): boolean {
  if (state.epochFloor === 0n) return false
  const [item] = state.range({ key: LEASES_OPENED_KEY }, { limit: 1 }).items
  return item === undefined || new TextDecoder().decode(item.value) !== String(state.epochFloor)
}
