/**
 * Group membership at the leader. Nodes offer themselves as replicas, operators pin them, and
 * `planMembers` decides what changes. Pins are stored in the state under {@link MEMBERS_PREFIX}.
 */
import type { KeyValue, MonotonicMs, NodeId } from '@mycelium/interface'
import type { Membership, MembershipChange } from '@mycelium/raft/core'
import { MEMBERS_PREFIX } from '../../constants.ts'
import type {
  Candidate,
  MembersChange,
  MembersView,
  MemberView,
  Operation,
} from '../protocol/model.ts'
import {
  type Replica,
  partnerOf,
  type Pin,
  planMembers,
  spreadOverSites,
  votersWanted,
} from './plan-members.ts'
import { type Listing, withRemovals } from './plan-removals.ts'
import { isWitness, machinesOf } from '../witness/witness-names.ts'

/** The maximum number of candidate replicas that the leader tracks. */
const CANDIDATES_MAX = 256
/** How long a candidate's offer is valid. Nodes repeat it every few seconds. */
const CANDIDATE_FRESH_MS = 15_000

/** Raft's view of its members. Only the leader has `progress`. */
export interface GroupStatus {
  readonly self: string
  readonly isLeader: boolean
  readonly term: number
  readonly leader?: string
  readonly lastIndex: number
  readonly membership: Membership
  readonly progress: ReadonlyMap<string, { readonly match: number; readonly isActive: boolean }>
}

/** What the leader needs to know about witnesses. */
export interface WitnessPort {
  /** Returns whether either machine of the pair still lists this witness voter's witness. */
  isListed(third: string): boolean
  /**
   * Sets up a new witness voter while this pair needs one, and returns it once both have seen it.
   */
  offer(partner: string | undefined): string | undefined
}

export interface MembersDeps {
  readonly witnesses?: WitnessPort | undefined
  /**
   * Returns whether this node may become a replica.
   * @default yes
   */
  admits?(node: NodeId, now: MonotonicMs): boolean
  /**
   * Returns whether a node's disk is known to be faulty. It then counts as unreachable.
   * @default no
   */
  isFaulty?(node: NodeId): boolean
  /** Returns whether a node is about to be switched off. */
  readonly isDrained?: ((node: NodeId) => boolean) | undefined
  /** Returns a node's site, if the group is to survive the loss of one. */
  readonly siteOf?: ((node: NodeId) => string | undefined) | undefined
  /** Returns what the members' lists say, if they have lists as those of a store do. */
  readonly listing?: (() => Listing) | undefined
  readonly group: string
  status(): GroupStatus
  /** Returns the locally applied records under a prefix. */
  items(prefix: string): readonly KeyValue[]
  /** The remaining fields of the view. */
  readonly state: Pick<MembersView, 'revision' | 'compactRevision' | 'stateBytes' | 'quotaBytes'>
}

export interface MembersPorts {
  change(change: MembershipChange, why: string): void
  handOver(to: string): void
}

export interface MembersInit {
  /** The maximum number of voters: 1, 3, 5 or 7. */
  readonly votersMax: number
  /** The fewest voters with which the group accepts writes. */
  readonly votersMin?: number | undefined
  /** How long a voter may be unreachable before it is replaced. */
  readonly replaceAfterMs: number
}

const PINS: Readonly<Record<Exclude<MembersChange['type'], 'add'>, Pin>> = {
  promote: 'voter',
  demote: 'learner',
  remove: 'removed',
}

export class LeaderMembership {
  readonly #deps: MembersDeps
  readonly #ports: MembersPorts
  readonly #init: MembersInit
  readonly #candidates = new Map<
    NodeId,
    { readonly candidate: Candidate; readonly at: MonotonicMs }
  >()
  readonly #activeAt = new Map<string, MonotonicMs>()

  constructor(deps: MembersDeps, ports: MembersPorts, init: MembersInit) {
    this.#deps = deps
    this.#ports = ports
    this.#init = init
  }

  get group(): string {
    return this.#deps.group
  }

  /** During a joint change both sets of voters count, because each can block the group. */
  get lacksVoters(): boolean {
    const { votersMin = 1 } = this.#init
    if (votersMin === 1) return false
    const { voters, votersOutgoing } = this.#deps.status().membership
    const fewest = Math.min(voters.length || Infinity, votersOutgoing.length || Infinity)
    if (fewest >= votersMin) return false
    const listing = this.#deps.listing?.()
    if (listing === undefined) return true
    // A store waits only for the voters that its members can be.
    return fewest < votersWanted(listing.staying.length + Number(listing.hasWitness), votersMin)
  }

  attach(from: NodeId, candidate: Candidate, now: MonotonicMs): void {
    // A node may offer only its own disk.
    if (nodeOf(candidate.raftId) !== from) return
    if (!this.#candidates.has(from) && this.#candidates.size >= CANDIDATES_MAX) return
    this.#candidates.set(from, { candidate, at: now })
  }

  /**
   * Handles a change of leadership by forgetting the candidates and restarting the silence timers.
   */
  changed(): void {
    this.#activeAt.clear()
    this.#candidates.clear()
  }

  tick(now: MonotonicMs): void {
    const status = this.#deps.status()
    if (!status.isLeader) return
    const { self, membership } = status
    const listing = this.#deps.listing?.()
    const replicas = this.#replicas(status, now, listing)
    const seats = { voters: membership.voters, votersMax: this.#init.votersMax }
    const input = {
      self,
      membership,
      replicas: listing === undefined ? replicas : withRemovals(replicas, listing, seats),
      now,
      ...this.#init,
    }
    const { witnesses } = this.#deps
    const plan = planMembers({
      ...input,
      offeredWitness: witnesses?.offer(partnerOf(input)?.raftId),
      isWitnessListed: status.membership.voters.some(
        (id) => isWitness(id) && witnesses?.isListed(id),
      ),
    })
    if (plan?.type === 'change') this.#ports.change(plan.change, plan.why)
    else if (plan?.type === 'hand-over') this.#ports.handOver(plan.to)
  }

  /** Returns the other nodes that are replicas or may soon be. */
  others(now: MonotonicMs): NodeId[] {
    const { membership, self } = this.#deps.status()
    const { voters, votersOutgoing, learners } = membership
    const nodes = new Set([...machinesOf([...voters, ...votersOutgoing]), ...learners].map(nodeOf))
    for (const [node, { at }] of this.#candidates) {
      if (now - at < CANDIDATE_FRESH_MS && !this.isRemoved(node)) nodes.add(node)
    }
    return [...nodes].filter((node) => node !== nodeOf(self))
  }

  #replicas(status: GroupStatus, now: MonotonicMs, listing: Listing | undefined): Replica[] {
    const { membership, progress, lastIndex, self } = status
    const pins = this.#pins()
    const ids = new Set([...machinesOf(membership.voters), ...membership.learners])
    for (const { candidate, at } of this.#candidates.values()) {
      if (now - at >= CANDIDATE_FRESH_MS || ids.has(candidate.raftId)) continue
      const node = nodeOf(candidate.raftId)
      if (listing?.staying.includes(node) === false) continue
      if (this.#deps.admits?.(node, now) ?? true) ids.add(candidate.raftId)
    }
    for (const id of this.#activeAt.keys()) if (!ids.has(id)) this.#activeAt.delete(id)
    return [...ids].sort().map((raftId): Replica => {
      const node = nodeOf(raftId)
      const found = this.#candidates.get(node)
      const fresh = found && now - found.at < CANDIDATE_FRESH_MS ? found.candidate : undefined
      const member = progress.get(raftId)
      const isActive =
        raftId === self || (member?.isActive === true && !this.#deps.isFaulty?.(node))
      if (isActive || !this.#activeAt.has(raftId)) this.#activeAt.set(raftId, now)
      const activeAt = this.#activeAt.get(raftId) ?? now
      const pin = pins.get(node)
      return {
        raftId,
        node,
        maySteer: fresh?.raftId === raftId && fresh.maySteer,
        isSuperseded: fresh !== undefined && fresh.raftId !== raftId,
        isActive,
        ...(!isActive && { silentSince: activeAt }),
        // Until a member has acknowledged an entry it may not exist at all, however short the log
        // is.
        ...(member && member.match > 0 && { lag: Math.max(0, lastIndex - member.match) }),
        uptimeMs: fresh?.uptimeMs ?? 0,
        site: this.#deps.siteOf?.(node),
        ...(pin && { pin }),
        ...(this.#deps.isDrained?.(node) && { isDrained: true }),
      }
    })
  }

  #pins(): ReadonlyMap<NodeId, Pin> {
    const pins = new Map<NodeId, Pin>()
    for (const { key, value } of this.#deps.items(MEMBERS_PREFIX)) {
      const pin = new TextDecoder().decode(value)
      if (pin === 'voter' || pin === 'learner' || pin === 'removed') {
        pins.set(key.slice(MEMBERS_PREFIX.length) as NodeId, pin)
      }
    }
    return pins
  }

  /** Returns the operation that records an operator's change, or the reason for refusing it. */
  change({
    type,
    node,
  }: MembersChange): { readonly operation: Operation } | { readonly refused: string } {
    const { membership } = this.#deps.status()
    const key = MEMBERS_PREFIX + node
    if (type === 'add') return write({ type: 'delete', range: { key } })
    const isVoter = machinesOf(membership.voters).some((id) => nodeOf(id) === node)
    const isMember = isVoter || membership.learners.some((id) => nodeOf(id) === node)
    if (!isMember) return { refused: `${node} is not a voter or learner` }
    if (type !== 'promote' && isVoter && membership.voters.length === 1) {
      if (membership.learners.length === 0) return { refused: `${node} is the only replica` }
    }
    if (type === 'promote') {
      const pinned = [...this.#pins()].filter(([other, pin]) => pin === 'voter' && other !== node)
      if (pinned.length >= this.#init.votersMax) {
        return { refused: `${pinned.length} nodes are promoted already, demote one first` }
      }
    }
    return write({ type: 'put', key, value: new TextEncoder().encode(PINS[type]) })
  }

  isRemoved(node: NodeId): boolean {
    return this.#pins().get(node) === 'removed'
  }

  view(): MembersView {
    const status = this.#deps.status()
    const { membership, progress, lastIndex, leader } = status
    const pins = this.#pins()
    const voters = new Set(machinesOf([...membership.voters, ...membership.votersOutgoing]))
    const ids = [...new Set([...voters, ...membership.learners])].sort()
    const fit = ids.filter((id) => {
      const pin = pins.get(nodeOf(id))
      return pin !== 'learner' && pin !== 'removed'
    })
    const isPair = fit.length === 2 && membership.voters.some(isWitness)
    const most = votersWanted(fit.length, this.#init.votersMax)
    const sited = fit.map((id) => ({ site: this.#deps.siteOf?.(nodeOf(id)) }))
    const wanted = isPair ? 2 : (spreadOverSites(sited, most)?.length ?? most)
    const { revision, compactRevision, stateBytes, quotaBytes } = this.#deps.state
    return {
      group: this.#deps.group,
      term: status.term,
      ...(leader !== undefined && { leader: nodeOf(leader) }),
      members: ids.map((raftId): MemberView => {
        const member = progress.get(raftId)
        return {
          raftId,
          node: nodeOf(raftId),
          role: raftId === leader ? 'leader' : voters.has(raftId) ? 'voter' : 'learner',
          ...(member && {
            isActive: raftId === status.self || member.isActive,
            lag: Math.max(0, lastIndex - member.match),
          }),
        }
      }),
      votersWanted: status.isLeader ? wanted : 0,
      revision,
      compactRevision,
      stateBytes,
      quotaBytes,
    }
  }
}

function write(
  mutation: Extract<Operation, { type: 'transact' }>['transaction']['success'][number],
): { readonly operation: Operation } {
  return { operation: { type: 'transact', transaction: { compare: [], success: [mutation] } } }
}

/** Returns the node of a Raft id, which is the part before the disk id. */
export function nodeOf(raftId: string): NodeId {
  return raftId.split('/', 1)[0] as NodeId
}
