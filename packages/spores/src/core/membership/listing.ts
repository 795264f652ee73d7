/**
 * Decides from the members' lists who belongs to a store. A member is unlisted once a majority of
 * the voters have a list without it. So no single wrong list removes anybody, and the decision
 * needs no log entry of its own.
 */
import type { NodeId } from '@mycelium/interface'
import type { Membership } from '@mycelium/raft/core'
import { nodeOf } from './leader-membership.ts'
import type { Listing } from './plan-removals.ts'
import { machinesOf } from '../witness/witness-names.ts'

/** What a replica has applied of its Raft group. */
export interface ReplicaNote extends Pick<Membership, 'voters' | 'votersOutgoing' | 'learners'> {
  readonly group: string
  readonly raftId: string
  readonly applied: number
}

/** What one member tells the others about itself. */
export interface MemberNote {
  /** The `members` with which it was opened. */
  readonly list: readonly NodeId[]
  /** The id of the witness with which it was opened. */
  readonly witness?: string | undefined
  /** The members to which it is connected. */
  readonly peers: readonly NodeId[]
  /** The leaving members that none of its libraries holds back. */
  readonly released: readonly NodeId[]
  /** True if its disk keeps it from having a replica. */
  readonly hasFailed?: boolean
  readonly replica?: ReplicaNote | undefined
}

/** What one member knows of all. */
export interface Survey {
  readonly self: NodeId
  readonly own: MemberNote
  /** The last note of each other member. One of an older version has none. */
  readonly notes: ReadonlyMap<NodeId, MemberNote>
  /** The other members that are connected, and have answered the last request. */
  readonly answering: ReadonlySet<NodeId>
}

export function noteOf({ self, own, notes }: Survey, node: NodeId): MemberNote | undefined {
  return node === self ? own : notes.get(node)
}

export function answers({ self, answering }: Survey, node: NodeId): boolean {
  return node === self || answering.has(node)
}

/** Returns the newest known members of this member's group. A removed one is sent no entries. */
export function groupOf({ own, notes }: Survey): ReplicaNote | undefined {
  let newest = own.replica
  for (const { replica } of notes.values()) {
    if (replica === undefined || (newest !== undefined && replica.group !== newest.group)) continue
    if (newest === undefined || replica.applied > newest.applied) newest = replica
  }
  return newest
}

export function nodesOf(raftIds: readonly string[]): NodeId[] {
  return [...new Set(machinesOf(raftIds).map(nodeOf))]
}

/** Returns the Raft ids of all voters, including those that a joint change is about to drop. */
export function votersOf(group: ReplicaNote | undefined): string[] {
  return [...new Set([...(group?.voters ?? []), ...(group?.votersOutgoing ?? [])])].sort()
}

export function replicasOf(group: ReplicaNote | undefined): NodeId[] {
  return nodesOf([...votersOf(group), ...(group?.learners ?? [])])
}

export function listingOf(survey: Survey): Listing {
  const { own, notes } = survey
  const group = groupOf(survey)
  const replicas = replicasOf(group)
  const lacks = (owner: NodeId, node: NodeId): boolean =>
    noteOf(survey, owner)?.list.includes(node) === false
  const halves = [group?.voters ?? [], group?.votersOutgoing ?? []]
    .map(nodesOf)
    .filter(({ length }) => length > 0)
  // A voter that has failed for good never gets the list that has its successor.
  const succeeds = (node: NodeId, voter: NodeId): boolean =>
    !answers(survey, voter) && lacks(node, voter) && !lacks(node, node)
  const opposing = (half: readonly NodeId[], node: NodeId): NodeId[] =>
    half.filter((voter) => lacks(voter, node) && !succeeds(node, voter))
  const isUnlisted = (node: NodeId): boolean =>
    halves.length > 0 && halves.every((half) => 2 * opposing(half, node).length > half.length)
  const listed = [own, ...notes.values()].flatMap(({ list }) => list)
  // A member whose own list lacks it is not added again.
  const known = new Set([...replicas, ...listed.filter((node) => !lacks(node, node))])
  const leaving = replicas.filter(isUnlisted).sort()
  const isReleasedBy = (peer: NodeId, node: NodeId): boolean =>
    notes.get(peer)?.released.includes(node) ?? survey.answering.has(peer)
  const staying = [...known].filter((node) => !isUnlisted(node)).sort()
  const sharesWitness = (node: NodeId): boolean =>
    own.witness !== undefined && noteOf(survey, node)?.witness === own.witness
  return {
    staying,
    hasWitness: staying.length === 2 && staying.every(sharesWitness),
    leaving,
    released: leaving.filter(
      (node) => own.released.includes(node) && own.peers.every((peer) => isReleasedBy(peer, node)),
    ),
  }
}

/** Returns the members to which this one keeps a link: all that it or a connected one knows of. */
export function linkedOf(survey: Survey): NodeId[] {
  const { self, own, notes } = survey
  const listed = own.peers.flatMap((peer) => notes.get(peer)?.list ?? [])
  const all = new Set([...own.list, ...listed, ...replicasOf(groupOf(survey))])
  return [...all].filter((node) => node !== self)
}
