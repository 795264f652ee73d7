/** The decisions of a process's leader. */
import type { NodeId } from '@mycelium/interface'
import type { Membership, MembershipChange } from '@mycelium/raft/core'
import { BACKLOG_BYTES_MAX, REPLICA_COUNT } from '../constants.ts'
import { raftIdsOf, type ReplicaSlot } from './definition.ts'
import type { ProcessState } from './process-state.ts'

/** The smallest backlog that causes a snapshot: about 16,000 short inputs. */
const SNAPSHOT_BACKLOG_BYTES_MIN = 4 * 2 ** 20
/** A process with any input gets a snapshot after this time, which also compares the replicas. */
const SNAPSHOT_INTERVAL_MS_MIN = 60_000
/** The interval grows with the snapshot, so that a quiet process writes at most this much. */
const QUIET_BYTES_PER_MS = 32

/** Returns true if a snapshot is worth its cost, which grows with the size of the last one. */
export function isSnapshotDue(state: ProcessState, sinceLastMs: number): boolean {
  const { checkpoint, pendingPosition, exit } = state.header.votes
  if (pendingPosition !== undefined || exit || state.backlogBytes === 0) return false
  const sizeBytes = checkpoint?.sizeBytes ?? 0
  const enough = Math.min(Math.max(sizeBytes, SNAPSHOT_BACKLOG_BYTES_MIN), BACKLOG_BYTES_MAX / 2)
  const intervalMs = Math.max(SNAPSHOT_INTERVAL_MS_MIN, sizeBytes / QUIET_BYTES_PER_MS)
  return state.backlogBytes >= enough || sinceLastMs >= intervalMs
}

/** Returns the change that makes the Raft group equal to the definition, if one can be made. */
export function membershipChangeFor(
  replicas: readonly ReplicaSlot[],
  { voters, votersOutgoing, learners }: Membership,
): MembershipChange | undefined {
  const [wanted, joining] = [raftIdsOf(replicas, 'voter'), raftIdsOf(replicas, 'joining')]
  if (votersOutgoing.length > 0 || wanted.length < REPLICA_COUNT) return undefined
  const each = (
    type: MembershipChange['changes'][number]['type'],
    ids: readonly string[],
    except: readonly string[],
  ): MembershipChange['changes'] =>
    ids.filter((id) => !except.includes(id)).map((id) => ({ type, id }))
  const changes = [
    ...each('add-voter', wanted, voters),
    ...each('add-learner', joining, learners),
    ...each('remove', [...voters, ...learners], [...wanted, ...joining]),
  ]
  return changes.length > 0 ? { transition: 'auto', changes } : undefined
}

/**
 * Returns the node where most clients enter, or the first of equals. It should lead: its failure
 * ends those connections anyway, and no other failure then causes an election.
 */
export function busiestOf(state: ProcessState, nodes: readonly NodeId[]): NodeId | undefined {
  const connections = state.sessionsOf('connection')
  const countOf = (node: NodeId): number => connections.filter((one) => one.node === node).length
  return nodes.toSorted((a, b) => countOf(b) - countOf(a))[0]
}
