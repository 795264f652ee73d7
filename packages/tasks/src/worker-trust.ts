import type { NodeId } from '@mycelium/interface'
import type { WorkerRank } from './core/dispatch-types.ts'

/** Who gets work. It is asked often, and answers from memory. */
export interface WorkerTrust {
  standingOf(node: NodeId): { readonly rank: WorkerRank }
}
