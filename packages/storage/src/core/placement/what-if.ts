/** Tries out failures and moves on all volumes, with the planners that place their replicas. */
import type { NodeId } from '@mycelium/interface'
import { chooseFit, type StorageTrust } from './placement.ts'
import { type KnownNode, planVolume, type VolumeSituation } from './plan-volume.ts'
import { isInSync } from '../record.ts'

/** A volume as it is now. Its `nodes` have their measured free space. */
export interface SurveyedVolume extends Pick<VolumeSituation, 'wish' | 'record' | 'nodes'> {
  /** An estimate of the space that a new replica takes. */
  readonly writtenBytes: number
  /** True if `wish.prefer` follows the hosts of an owner, and so is not the user's choice. */
  readonly isOwned: boolean
  /** True if something else is changing it, so that no move may begin. */
  readonly isChanging: boolean
}

/** A volume that has too few replicas after a failure. */
export interface ReplicaShortfall<Volume> {
  readonly volume: Volume
  /** The replicas that it has after the repair. It is 0 if no remaining one is in sync. */
  readonly replicas: number
  /** The space that the best other node lacks. It is absent if no node is eligible. */
  readonly missingBytes?: number
}

/** The groups over which replicas are arranged, the weightiest first. */
const SPREADS = ['sites', 'zones', 'domains'] as const
type Spread = (typeof SPREADS)[number]

export interface ReplicaMove<Volume> {
  readonly volume: Volume
  readonly from: NodeId
  readonly to: NodeId
  readonly reason: 'require' | Spread | 'preference'
  /** True if the replicas are in fewer zones afterwards. Only a weightier reason causes that. */
  readonly losesZone: boolean
}

/** The space that new replicas have taken, by node. */
type Taken = Map<NodeId, number>

/** Replaces the replicas on the failed nodes, in the order of the volumes. */
export function forecastVolumes<Volume extends SurveyedVolume>(
  volumes: readonly Volume[],
  gone: ReadonlySet<NodeId>,
  trust: StorageTrust,
): ReplicaShortfall<Volume>[] {
  const taken: Taken = new Map()
  return volumes.flatMap((volume) => {
    const { record, wish } = volume
    if (!record.copies.some(({ node }) => gone.has(node))) return []
    const nodes = nodesAfter(volume, taken).map((one): KnownNode =>
      gone.has(one.node) ? { ...one, presence: 'away' } : one,
    )
    const isUp = (node: NodeId): boolean => isReached(nodes, node)
    if (!record.copies.some((copy) => isInSync(copy) && isUp(copy.node)))
      return { volume, replicas: 0 }
    const before = replicaNodesOf(volume)
    const overdue = before.filter((node) => !isUp(node))
    const job = planVolume({ wish, record, nodes, overdue, isScrubDue: false }, trust)
    const after = (job?.type === 'move' ? job.nodes : before).filter(isUp)
    for (const node of after) if (!before.includes(node)) take(taken, node, volume)
    if (after.length >= wish.copies) return []
    const free = nodes
      .filter((one) => !after.includes(one.node))
      .filter((one) => mayTake(volume, { ...one, freeBytes: record.sizeBytes }, trust))
      .map(({ freeBytes }) => freeBytes)
    const missingBytes = record.sizeBytes - Math.max(...free)
    const isShort = free.length > 0 && missingBytes > 0
    return { volume, replicas: after.length, ...(isShort && { missingBytes }) }
  })
}

/** Plans for each volume in turn. Only a strictly better node causes a move, so moves end. */
export function planReplicaMoves<Volume extends SurveyedVolume>(
  volumes: readonly Volume[],
  trust: StorageTrust,
): {
  readonly moves: ReplicaMove<Volume>[]
  /** The replicas that break `require` even after the moves. */
  readonly stuck: { readonly volume: Volume; readonly node: NodeId }[]
} {
  const taken: Taken = new Map()
  const moves: ReplicaMove<Volume>[] = []
  const stuck = volumes.flatMap((volume) => {
    const own = replicaNodesOf(volume)
    const nodes = nodesAfter(volume, taken)
    let holders = nodes.filter(({ node }) => own.includes(node))
    // A node that has given up its replica is not chosen again, so this ends.
    let others = isSteady(volume) ? nodes.filter((one) => !holders.includes(one)) : []
    for (let move; (move = nextMove(volume, { holders, others }, trust));) {
      const { from, to } = move
      moves.push(move)
      take(taken, to, volume)
      holders = [...holders, ...others.filter(({ node }) => node === to)]
      holders = holders.filter(({ node }) => node !== from)
      others = others.filter(({ node }) => node !== to)
    }
    return holders.filter(({ unmet }) => unmet !== undefined).map(({ node }) => ({ volume, node }))
  })
  return { moves, stuck }
}

/** Returns true if all replicas are reachable and in sync, and none is about to be dropped. */
export function isSteady({ record, nodes, wish, isChanging }: SurveyedVolume): boolean {
  const { copies } = record
  const areWell = copies.every(
    (one) => isInSync(one) && !one.isLeaving && isReached(nodes, one.node),
  )
  return areWell && !isChanging && copies.length <= wish.copies
}

/** Returns true if the node may get a new replica of the volume. */
export function mayTake(
  { wish, record: { sizeBytes } }: SurveyedVolume,
  one: KnownNode,
  trust: StorageTrust,
): boolean {
  const isOpen = one.presence === 'reached' && one.takesCopies
  return isOpen && chooseFit({ ...wish, sizeBytes, copies: 1 }, [one], trust).length > 0
}

function nextMove<Volume extends SurveyedVolume>(
  volume: Volume,
  { holders, others }: Readonly<Record<'holders' | 'others', readonly KnownNode[]>>,
  trust: StorageTrust,
): ReplicaMove<Volume> | undefined {
  const { wish, record, isOwned } = volume
  const open = others.filter((one) => mayTake(volume, one, trust))
  const worstFirst = holders.toSorted(
    (one, other) =>
      Number(other.unmet !== undefined) - Number(one.unmet !== undefined) ||
      (one.preference ?? 0) - (other.preference ?? 0) ||
      (one.node < other.node ? -1 : 1),
  )
  for (const from of worstFirst) {
    const rest = holders.filter((one) => one !== from)
    const scoresWith = (one: KnownNode) => spreadScores(wish, [...rest, one], trust)
    const isPinned = wish.prefer.includes(from.node)
    const reasonFor = (to: KnownNode): ReplicaMove<Volume>['reason'] | undefined => {
      if (from.unmet !== undefined) return 'require'
      const [before, after] = [scoresWith(from), scoresWith(to)]
      const changed = SPREADS.find((one) => after[one] !== before[one])
      const isWorse = changed !== undefined && after[changed] < before[changed]
      if (isWorse || (to.isUnproven && !from.isUnproven)) return undefined
      if (changed !== undefined && !isPinned) return changed
      const isBetter = (to.preference ?? 0) > (from.preference ?? 0)
      return isBetter && (isOwned || !isPinned) ? 'preference' : undefined
    }
    const better = open.filter(reasonFor)
    const keep = rest.map(({ node }) => node)
    const request = { ...wish, sizeBytes: record.sizeBytes, copies: holders.length, keep }
    const chosen = chooseFit(request, [...rest, ...better], trust)
    const to = better.find(({ node }) => chosen.includes(node))
    const reason = to && reasonFor(to)
    if (!reason) continue
    return {
      volume,
      from: from.node,
      to: to.node,
      reason,
      losesZone: scoresWith(to).zones < scoresWith(from).zones,
    }
  }
  return undefined
}

/** Rates how well these replicas are arranged over each kind of group. Higher is better. */
function spreadScores(
  { sites: policy }: SurveyedVolume['wish'],
  nodes: readonly KnownNode[],
  trust: StorageTrust,
): Readonly<Record<Spread, number>> {
  const count = (groupOf: (one: KnownNode) => string | undefined): number =>
    new Set(nodes.map(groupOf)).size
  const together = nodes.map((one) => nodes.filter(({ site }) => site === one.site).length)
  const sites = { one: Math.max(...together), spread: count(({ site }) => site) }
  return {
    sites: policy === undefined ? 0 : sites[policy],
    domains: count(({ node }) => trust.domainOf(node)),
    zones: count(({ zone }) => zone),
  }
}

function replicaNodesOf({ record }: SurveyedVolume): NodeId[] {
  return record.copies.filter(({ isLeaving }) => !isLeaving).map(({ node }) => node)
}

function isReached(nodes: readonly KnownNode[], node: NodeId): boolean {
  return nodes.some((one) => one.node === node && one.presence === 'reached')
}

function nodesAfter({ nodes }: SurveyedVolume, taken: Taken): KnownNode[] {
  return nodes.map((one) => ({
    ...one,
    freeBytes: Math.max(0, one.freeBytes - (taken.get(one.node) ?? 0)),
  }))
}

function take(taken: Taken, node: NodeId, { writtenBytes }: SurveyedVolume): void {
  taken.set(node, (taken.get(node) ?? 0) + writtenBytes)
}
