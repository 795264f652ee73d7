import type { RaftStatus } from './raw-node.ts'
import type { RaftId } from './types.ts'

/**
 * Returns the voter to which a leader with a faulty disk can hand over.
 *
 * The leader's own vote may never become durable. So there is a successor only if the voters with
 * working disks are a majority without it. Otherwise the attempt would end this leader's term and
 * elect nobody, and reads could no longer be confirmed.
 *
 * @param isFaulty - returns whether a voter may be unable to store its vote
 */
export function successorOf(
  { id: self, membership, progress }: Pick<RaftStatus, 'id' | 'membership' | 'progress'>,
  isFaulty: (voter: RaftId) => boolean,
  isActive = (voter: RaftId): boolean => progress.get(voter)?.isActive === true,
): RaftId | undefined {
  const { voters, votersOutgoing } = membership
  const matchOf = (id: RaftId): number => progress.get(id)?.match ?? 0
  const able = (ids: readonly RaftId[]): readonly RaftId[] =>
    ids.filter((id) => id !== self && isActive(id) && !isFaulty(id))
  const hasMajority = (ids: readonly RaftId[]): boolean =>
    ids.length === 0 || able(ids).length * 2 > ids.length
  if (!hasMajority(voters) || !hasMajority(votersOutgoing)) return undefined
  return able(voters).toSorted((one, other) => matchOf(other) - matchOf(one))[0]
}
