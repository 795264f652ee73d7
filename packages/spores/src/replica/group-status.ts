import type { RaftStatus } from '@mycelium/raft'
import type { GroupStatus } from '../core/membership/leader-membership.ts'

/** Converts a member's Raft status into the form that the cores take. */
export function groupStatusOf(status: RaftStatus): GroupStatus {
  const { id, role, leader, term, lastIndex, membership, progress } = status
  return {
    self: id,
    isLeader: role === 'leader',
    term,
    ...(leader !== undefined && { leader }),
    lastIndex,
    membership,
    progress,
  }
}
