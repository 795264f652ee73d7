import type { NodeId } from '@mycelium/interface'
import type { MembersView } from '../protocol/model.ts'

/**
 * Returns why the shared state needs a node's replica, if it does.
 *
 * - `last-replica`: no other replica is active, so the state would stop or be lost.
 * - `needed-voter`: no active learner can take its vote, so fewer failures would be tolerated.
 */
export function whyReplicaIsNeeded(
  { members }: Pick<MembersView, 'members'>,
  node: NodeId,
): 'last-replica' | 'needed-voter' | undefined {
  const own = members.filter((member) => member.node === node)
  if (own.length === 0) return undefined
  const others = members.filter((member) => member.node !== node && member.isActive !== false)
  if (others.length === 0) return 'last-replica'
  const isVoter = own.some(({ role }) => role !== 'learner')
  return isVoter && !others.some(({ role }) => role === 'learner') ? 'needed-voter' : undefined
}
