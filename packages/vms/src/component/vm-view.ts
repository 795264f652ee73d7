import { decodeVmRecord, type VmRecord } from '@mycelium/endophyte'
import type { LeaseView, NodeId } from '@mycelium/interface'
import type { VmDefinition } from './definition.ts'

/** What the lease of a VM tells of it. */
export interface VmView {
  readonly view: LeaseView
  /** Runs it now. */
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

/** Hosts hold leases as delegates of their node: `<node>/<name>`. */
export function nodeOf(holder: string): NodeId {
  return holder.replace(/\/.*$/, '') as NodeId
}

/** `lost`: nobody runs it, though somebody should. */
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
