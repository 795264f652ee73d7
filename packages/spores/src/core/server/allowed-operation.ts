import type { NodeId } from '@mycelium/interface'
import { denialOf, isInternalKey, spareInternalKeys } from '../protocol/internal-keys.ts'
import type { MembersChange, Operation } from '../protocol/model.ts'

/** Decides who may write what. Under every policy, no client changes the store's own keys. */
export interface WritePolicy {
  /** Returns why `from` may not do this, or `undefined` if it may. It checks record signatures. */
  refusal(from: NodeId, operation: Operation): string | undefined
  /** The same for membership changes. */
  membersRefusal(from: NodeId, change: MembersChange): string | undefined
  /**
   * Returns whether a node may be a replica.
   * @default every network member may
   */
  mayKeep?(node: NodeId): boolean
  /**
   * Returns how many fencing leases a node may hold and wait for at once.
   * @default no limit of its own
   */
  leasesMaxOf?(node: NodeId): number | undefined
}

/** Returns the operation that a client may execute, or the reason for denying it. */
export function allowedOperation(
  policy: WritePolicy,
  from: NodeId,
  asked: Operation,
): Operation | string {
  const reason = policy.refusal(from, asked)
  if (reason !== undefined) return reason
  if (asked.type === 'increment') return isInternalKey(asked.key) ? denialOf(asked.key) : asked
  if (!('transaction' in asked)) return asked
  const transaction = spareInternalKeys(asked.transaction)
  if (typeof transaction === 'string') return transaction
  return transaction === asked.transaction ? asked : { ...asked, transaction }
}
