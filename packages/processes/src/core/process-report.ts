/** Judges a process by what its replicas say. */
import type { NodeId } from '@mycelium/interface'
import { QUORUM, REPLICA_COUNT } from '../constants.ts'
import { type ProcessDefinition, raftIdsOf } from './definition.ts'
import type { ProcessExit } from './log-entry.ts'
import type { ReplicaStatus } from './messages.ts'
import type { Outvoted } from './state-votes.ts'

export interface ProcessReport {
  readonly definition: ProcessDefinition
  /** `running` has three ready replicas, `degraded` two, and `down` fewer. */
  readonly state: 'starting' | 'running' | 'degraded' | 'down' | 'exited'
  /** What is wrong with each replica that is not ready. */
  readonly problems: readonly string[]
  /** The replicas that have answered. */
  readonly statuses: ReadonlyMap<NodeId, ReplicaStatus>
  /** The nodes whose replicas are ready, and vote in the Raft group. */
  readonly ready: readonly NodeId[]
  readonly exit: ProcessExit | undefined
  /** The findings that two replicas have in their logs. */
  readonly outvoted: readonly Outvoted[]
}

export function reportOn(
  definition: ProcessDefinition,
  statuses: ReadonlyMap<NodeId, ReplicaStatus>,
): ProcessReport {
  const all = [...statuses.values()]
  const { replicas, founders } = definition
  const members = membersOf(definition)
  const ready = [...statuses]
    .filter(([node, { state, disk, voters }]) => {
      const id = `${node}/${disk}`
      return (
        state === 'ready' &&
        members.includes(id) &&
        (replicas.length > REPLICA_COUNT || voters.includes(id))
      )
    })
    .map(([node]) => node)
  const problems = replicas.flatMap(({ node }) => {
    const status = statuses.get(node)
    return status?.state === 'ready' ? [] : [`${node}: ${status?.message ?? 'it does not answer'}`]
  })
  const findings = all.flatMap(({ outvoted }) => outvoted)
  const outvoted = findings.filter(
    (one) =>
      findings.filter(({ node, run }) => node === one.node && run === one.run)[QUORUM - 1] === one,
  )
  const exit = all.find((status) => status.exit)?.exit
  const isLoading = all.some(({ isLeader }) => isLeader) && all.every((s) => s.state !== 'failed')
  let state: ProcessReport['state'] = isLoading || founders.length === 0 ? 'starting' : 'down'
  if (ready.length >= QUORUM) state = ready.length >= REPLICA_COUNT ? 'running' : 'degraded'
  return { definition, state: exit ? 'exited' : state, problems, statuses, ready, exit, outvoted }
}

/** Returns true if a process is down although it has enough replicas to elect a leader. */
export function isElecting({ state, definition, statuses }: ProcessReport): boolean {
  const members = membersOf(definition)
  const able = [...statuses].filter(
    ([node, status]) => status.state !== 'failed' && members.includes(`${node}/${status.disk}`),
  )
  return state === 'down' && able.length >= QUORUM
}

/** Returns the Raft ids of the replicas that vote. */
function membersOf({ replicas }: ProcessDefinition): readonly string[] {
  return [...raftIdsOf(replicas, 'voter'), ...raftIdsOf(replicas, 'leaving')]
}
