import type { LeaseView, NodeId } from '@mycelium/interface'
import { decodeRecord, type VolumeRecord } from '../../core/record.ts'

/** The state of a volume's lease, with its record decoded. */
export interface LeaseState {
  /** The record, which is absent while the volume is being created or deleted. */
  readonly record: VolumeRecord | undefined
  readonly holder: NodeId | undefined
  readonly version: bigint
}

export const leaseStateOf = ({ record, holder, version }: LeaseView): LeaseState => ({
  version,
  record: record.length === 0 ? undefined : decodeRecord(record),
  holder,
})
