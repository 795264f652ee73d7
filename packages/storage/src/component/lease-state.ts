import type { LeaseView, NodeId } from '@mycelium/interface'
import { decodeRecord, type VolumeRecord } from '../core/record.ts'

/** What the lease of a volume says. */
export interface LeaseState {
  /** None while it is being made or deleted. */
  readonly record: VolumeRecord | undefined
  readonly holder: NodeId | undefined
  readonly version: bigint
}

export const leaseStateOf = ({ record, holder, version }: LeaseView): LeaseState => ({
  version,
  record: record.length === 0 ? undefined : decodeRecord(record),
  holder,
})
