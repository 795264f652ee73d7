import type { NodeId } from '@mycelium/interface'
import type { WorkerRank } from './core/dispatch-types.ts'

/** Ranks workers by trust. It is called often, so it must answer from memory. */
export interface WorkerTrust {
  standingOf(node: NodeId): { readonly rank: WorkerRank }
}
