import { decodeVmRecord, holdersIn, type VmRecord } from '@mycelium/endophyte'
import type { LeaseView, NodeId } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'

/** The state of a VM according to its lease. */
export interface VmView {
  readonly view: LeaseView
  /** The node that runs it now. */
  readonly active?: NodeId
  readonly record?: VmRecord
}

export function vmViewOf(view: LeaseView): VmView {
  return {
    view,
    ...(view.holder !== undefined && { active: nodeOf(view.holder) }),
    ...(view.record.length > 0 && { record: decodeVmRecord(view.record) }),
  }
}

/**
 * Returns the node of a lease holder. Host processes hold leases as its delegates, named
 * `<node>/<name>`.
 */
export function nodeOf(holder: string): NodeId {
  return holder.replace(/\/.*$/, '') as NodeId
}

/** The state of a VM. `lost` means that it should be running but no node runs it. */
export type VmState = 'starting' | 'running' | 'stopped' | 'lost'

export function stateOf(
  { isStopped, bootEpoch }: Pick<VmDefinition, 'isStopped' | 'bootEpoch'>,
  { active, record, view }: VmView,
): VmState {
  if (isStopped) return 'stopped'
  if (active !== undefined) return 'running'
  const hasRun = record !== undefined && view.epoch > BigInt(bootEpoch)
  return hasRun ? 'lost' : 'starting'
}

/** Returns the standbys that are in sync. */
export function standbysIn({ record, active }: VmView): readonly NodeId[] {
  // A host that has just taken over is still listed in the record.
  return record ? holdersIn(record).filter((node) => node !== active) : []
}
