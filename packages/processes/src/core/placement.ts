/** Chooses nodes for replicas, and plans the steps by which one replica replaces another. */
import type { NodeId } from '@mycelium/interface'
import { QUORUM, REPLICA_COUNT } from '../constants.ts'
import { nodesOf, type ProcessDefinition, raftIdsOf, type ReplicaSlot } from './definition.ts'
import type { ReplicaStatus } from './messages.ts'

/** A reachable node that takes new replicas. */
export interface Candidate {
  readonly node: NodeId
  readonly replicasMax: number
  /** The most that the memory limits of its replicas may add up to. */
  readonly memoryBytesMax: number
  /** True if it is chosen only when no other has room. */
  readonly isLastResort: boolean
}

/** Returns the candidates that have room for a further replica of a process, the best first. */
export function rankCandidates(
  candidates: readonly Candidate[],
  process: ProcessDefinition,
  all: readonly ProcessDefinition[],
): Candidate[] {
  const loads = new Map<NodeId, { count: number; bytes: number }>()
  const loadOf = (node: NodeId): { count: number; bytes: number } =>
    loads.get(node) ?? { count: 0, bytes: 0 }
  for (const { replicas, memoryBytesMax } of all) {
    for (const { node } of replicas) {
      const { count, bytes } = loadOf(node)
      loads.set(node, { count: count + 1, bytes: bytes + memoryBytesMax })
    }
  }
  const isFar = ({ node }: Candidate): number => Number(node !== process.origin)
  return candidates
    .filter(({ node, replicasMax, memoryBytesMax }) => {
      const { count, bytes } = loadOf(node)
      const hasRoom = count < replicasMax && bytes + process.memoryBytesMax <= memoryBytesMax
      return hasRoom && !nodesOf(process).includes(node)
    })
    .sort(
      (a, b) =>
        Number(a.isLastResort) - Number(b.isLastResort) ||
        loadOf(a.node).count - loadOf(b.node).count ||
        isFar(a) - isFar(b),
    )
}

export interface Situation {
  /** The replicas that have answered. */
  readonly statuses: ReadonlyMap<NodeId, ReplicaStatus>
  /** Returns true if a replica has been silent or failed for too long, or its node is leaving. */
  isLost(node: NodeId): boolean
  /** Returns true if a node has miscomputed recently. */
  isDistrusted(node: NodeId): boolean
  /** Returns the result of {@link rankCandidates}. */
  spares(): readonly Candidate[]
}

type Step = Partial<Pick<ProcessDefinition, 'replicas' | 'founders'>>

/** Returns the next change to a definition. At most one replica is replaced at a time. */
export function planStep(process: ProcessDefinition, situation: Situation): Step | undefined {
  const { statuses } = situation
  const replicas = process.replicas.map((slot) => {
    const { disk = slot.disk } = statuses.get(slot.node) ?? {}
    return disk === slot.disk ? slot : { ...slot, disk }
  })
  if (process.founders.length === 0) {
    const founders = raftIdsOf(replicas, 'voter')
    return founders.length === REPLICA_COUNT ? { replicas, founders } : undefined
  }
  // Without a leader nothing can change, and the definition must go on naming who has the data.
  if (![...statuses.values()].some(({ isLeader }) => isLeader)) return undefined
  if (replicas.some((slot, index) => slot !== process.replicas[index])) return { replicas }
  const changing = replicas.find(({ role }) => role !== 'voter')
  const next = changing
    ? continueReplacement(replicas, changing, situation)
    : beginReplacement(replicas, situation)
  return next && { replicas: next }
}

function beginReplacement(
  replicas: readonly ReplicaSlot[],
  { statuses, isLost, isDistrusted, spares }: Situation,
): ReplicaSlot[] | undefined {
  // A program that fails on all replicas would fail on a new one too.
  if (![...statuses.values()].some(({ state }) => state === 'ready')) return undefined
  const lost = replicas.filter(({ node }) => isLost(node))
  const old =
    lost.find(({ node }) => !statuses.has(node)) ??
    lost[0] ??
    replicas.find(({ node }) => isDistrusted(node))
  const spare = old && spares().find(({ node }) => lost.length > 0 || !isDistrusted(node))
  return spare && [...replicas, { node: spare.node, role: 'joining', replaces: old.node }]
}

function continueReplacement(
  replicas: readonly ReplicaSlot[],
  changing: ReplicaSlot,
  { statuses, isLost }: Situation,
): ReplicaSlot[] | undefined {
  const voters = replicas.filter((slot) => slot !== changing)
  if (changing.role === 'leaving') {
    // A voter that has not applied the change would still need the old replica for an election.
    const wanted = raftIdsOf(replicas, 'voter').join()
    const knows = ({ node }: ReplicaSlot): boolean => statuses.get(node)?.voters.join() === wanted
    const isSettled = voters.every((slot) => knows(slot) || isLost(slot.node))
    return isSettled && voters.filter(knows).length >= QUORUM ? voters : undefined
  }
  if (isLost(changing.node)) return voters
  const isReady = ({ node }: ReplicaSlot): boolean => statuses.get(node)?.state === 'ready'
  const staying = voters.filter(({ node }) => node !== changing.replaces)
  if (!isReady(changing) || !staying.some(isReady)) return undefined
  return replicas.map(({ node, disk }) => {
    return { node, disk, role: node === changing.replaces ? 'leaving' : 'voter' }
  })
}
