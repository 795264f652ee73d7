/**
 * Quorum arithmetic for simple and joint configurations (Raft dissertation, sections 3 and 4.3).
 */
import type { LogIndex, RaftId } from './types.ts'

export type VoteResult = 'pending' | 'won' | 'lost'

/** The voters. A joint configuration has two sets, and needs a majority of each. */
export interface Voters {
  readonly incoming: ReadonlySet<RaftId>
  /** The voters of the old configuration. It is empty unless the configuration is joint. */
  readonly outgoing: ReadonlySet<RaftId>
}

function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1
}

/** Returns the highest index that a majority has, or infinity if the set is empty. */
function majorityIndex(ids: ReadonlySet<RaftId>, acknowledged: (id: RaftId) => LogIndex): LogIndex {
  if (ids.size === 0) return Number.POSITIVE_INFINITY
  const sorted = [...ids].map(acknowledged).sort((one, other) => other - one)
  return sorted[majorityOf(ids.size) - 1] ?? 0
}

/** Returns the highest index that a majority of each voter set has acknowledged. */
export function committedIndex(
  { incoming, outgoing }: Voters,
  acknowledged: (id: RaftId) => LogIndex,
): LogIndex {
  return Math.min(majorityIndex(incoming, acknowledged), majorityIndex(outgoing, acknowledged))
}

/**
 * Tallies the votes of one set.
 * @param votes - true if granted, absent if there is no response yet
 */
export function majorityVote(
  ids: ReadonlySet<RaftId>,
  votes: ReadonlyMap<RaftId, boolean>,
): VoteResult {
  if (ids.size === 0) return 'won'
  let granted = 0
  let open = 0
  for (const id of ids) {
    const vote = votes.get(id)
    if (vote === undefined) open++
    else if (vote) granted++
  }
  const needed = majorityOf(ids.size)
  if (granted >= needed) return 'won'
  return granted + open >= needed ? 'pending' : 'lost'
}

export function voteResult(
  { incoming, outgoing }: Voters,
  votes: ReadonlyMap<RaftId, boolean>,
): VoteResult {
  const one = majorityVote(incoming, votes)
  const other = majorityVote(outgoing, votes)
  if (one === other) return one
  return one === 'lost' || other === 'lost' ? 'lost' : 'pending'
}
