import type { NodeId } from '@mycelium/interface'
import { nodeOf } from '../core/membership/leader-membership.ts'
import type { MembersView } from '../core/protocol/model.ts'
import type { PairStanding } from '../core/witness/pair-standing.ts'
import { awaitsLeases } from '../core/server/lease-gate.ts'
import { pairWords, describeQuorum } from '../core/witness/status-words.ts'
import { addressOf, isWitness } from '../core/witness/witness-names.ts'
import type { GroupName } from '../group/group.ts'
import type { ProbeElections } from '../replica/peer-probes.ts'
import type { Replica } from '../replica/replica.ts'
import type { RivalGroup } from '../group/rival-groups.ts'

const RIVALS_REMEDY =
  'the groups hold different data: restore one, or delete the directories of the other'

/** This node's view of the shared state and of its own role. */
export interface PrimaryStatus {
  /**
   * The node's role:
   * - `client`: it is no replica.
   * - `searching`: it knows no group yet.
   * - `waiting`: it has offered itself and is no member yet.
   * - `member`: it is a voter or learner.
   * - `removed`: an operator removed it, and it acts as a client.
   * - `failed`: its disk accepts no writes, or its log is damaged and no other node leads.
   */
  readonly phase: 'client' | 'searching' | 'waiting' | 'member' | 'removed' | 'failed'
  readonly group?: GroupName
  readonly leader?: NodeId
  readonly isLeader: boolean
  /** The group as this replica has applied it. Absent if the node is no replica. */
  readonly view?: MembersView
  /** For two replicas with a witness, which may fail now and what limits that. */
  readonly pair?: PairStanding
  /** The ids of the witnesses that vote, if any. There are two while one replaces the other. */
  readonly votingPlaces?: readonly string[]
  /** Set if the log has stored nothing for 5 s (`hung`), or was deleted while open (`missing`). */
  readonly logFault?: 'hung' | 'missing'
  /** The counts since this replica started. Absent if it has no means to probe. */
  readonly probeElections?: ProbeElections
  /**
   * Other groups of this generation that peers belong to. Neither side yields, so they hold
   * different data until an operator restores one, or deletes the directories of the other.
   */
  readonly rivals?: readonly RivalGroup[]
  /** Set after a restore, until leases are granted again. That takes 60 s. */
  readonly awaitsLeases?: true
  /** The cause of the phase `failed`. */
  readonly error?: Error
  /** A summary for people. */
  readonly message: string
}

/** Returns the member that had this replica's disk under another key, if there is one. */
export function formerSelfOf(replica: Replica): NodeId | undefined {
  const { id, membership } = replica.raft.status()
  const disk = id.slice(nodeOf(id).length)
  const members = [...membership.voters, ...membership.learners]
  const former = members.find((member) => member !== id && member.endsWith(disk))
  return former === undefined ? undefined : nodeOf(former)
}

/** What a node knows besides its replica. */
export interface Surroundings {
  readonly rivals?: readonly RivalGroup[]
  /** The connected nodes, by which a follower tells which voters are unreachable. */
  readonly peers?: readonly NodeId[]
  readonly warning?: string | undefined
}

/** Returns the status of a node whose replica is running. */
export function statusOf(
  replica: Replica,
  { rivals = [], peers, warning }: Surroundings = {},
): PrimaryStatus {
  const view = replica.view()
  const isMember = view.members.some(({ raftId }) => raftId === replica.raft.id)
  const { group, leader } = view
  const phase = isMember ? 'member' : replica.isRemoved ? 'removed' : 'waiting'
  const pair = isMember ? replica.witnesses?.standing() : undefined
  const { voters, votersOutgoing } = replica.raft.status().membership
  const witnesses = [...voters, ...votersOutgoing].filter(isWitness)
  const formerSelf = formerSelfOf(replica)
  const self = nodeOf(replica.raft.id)
  const members = view.members.map((one) => ({
    isActive: one.node === self || (peers?.includes(one.node) ?? true),
    ...one,
  }))
  const summary = [
    pair === undefined
      ? describeQuorum({ ...view, members }, phase, (node) => replica.isFaulty(node))
      : pairWords(pair),
    ...(formerSelf && !isMember ? [`its directory was written by the node ${formerSelf}`] : []),
    ...rivals.map((rival) => `the rival group ${rival.group} is on ${rival.nodes.join(', ')}`),
    ...(rivals.length > 0 ? [RIVALS_REMEDY] : []),
    ...(warning === undefined ? [] : [warning]),
  ]
  return {
    phase,
    group,
    ...(leader !== undefined && { leader }),
    isLeader: replica.server.isInCharge,
    view,
    ...(pair && { pair }),
    ...(witnesses.length > 0 && { votingPlaces: witnesses.map((id) => addressOf(id).place) }),
    ...(replica.isDiskHung && { logFault: 'hung' }),
    ...(replica.probes && { probeElections: replica.probes.elections }),
    ...(rivals.length > 0 && { rivals }),
    ...(awaitsLeases(replica.state) && { awaitsLeases: true }),
    message: summary.join('; '),
  }
}
