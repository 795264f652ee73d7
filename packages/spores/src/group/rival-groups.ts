/**
 * What a replica does when it meets another group. A higher generation always wins. Two groups of
 * one generation exist only by mistake, as when a founder has lost its directory and founds again.
 */
import type { Logger, MessageTransport, NodeId, Random } from '@mycelium/interface'
import type { RaftStatus } from '@mycelium/raft'
import { nodeOf } from '../core/membership/leader-membership.ts'
import type { MembersView } from '../core/protocol/model.ts'
import { areRivals, type GroupName, supersedes } from './group.ts'

/** What a replica knows of its own group. */
export interface OwnGroup {
  readonly group: GroupName
  /** True if this replica founded the group, and has never proposed a second voter. */
  readonly isSolo: boolean
  readonly raft: Pick<RaftStatus, 'id' | 'applied' | 'lastIndex' | 'membership'>
}

/**
 * `follow` leaves for a group that a restore has created, and `yield` for a rival. In a `conflict`
 * the replica stays, and reports the rival.
 */
export type Meeting = 'stay' | 'follow' | 'yield' | 'conflict'

/** Decides what a replica does about the group that a peer describes. */
export function judgeMeeting(own: OwnGroup, other: MembersView): Meeting {
  if (areRivals(own.group, other.group)) return yields(own, other) ? 'yield' : 'conflict'
  return supersedes(other.group, own.group) ? 'follow' : 'stay'
}

function yields({ isSolo, raft }: OwnGroup, other: MembersView): boolean {
  const otherVoters = other.members.filter(({ role }) => role !== 'learner').length
  // A replica that has received nothing has nothing to lose.
  if (raft.lastIndex === 0) return otherVoters > 0
  const [voter, ...more] = [...raft.membership.voters, ...raft.membership.votersOutgoing]
  if (voter === undefined || more.length > 0 || otherVoters < 2) return false
  if (voter === raft.id) return isSolo
  // A learner follows its only voter. While it replays its log, its list of voters is an old one.
  return raft.applied === raft.lastIndex && other.members.some(({ node }) => node === nodeOf(voter))
}

/** A group of the same generation as this node's, and the peers that belong to it. */
export interface RivalGroup {
  readonly group: string
  readonly nodes: readonly NodeId[]
}

export interface RivalGroupsDeps {
  readonly logger: Logger
  /** Returns `undefined` while this node has no replica. */
  own(): OwnGroup | undefined
  /** Returns whether a group is a rival of this node's. */
  isRival(group: GroupName): boolean
  /** Asks a peer for its group. Resolves to `undefined` if it has none, or does not answer. */
  viewOf(peer: NodeId): Promise<MembersView | undefined>
  /** Reports a group for which this node should leave its own. */
  found(view: MembersView): void
}

/** Tracks the peers that belong to rival groups. */
export class RivalGroups {
  readonly #deps: RivalGroupsDeps
  /** The group of each connected peer that was asked, or `undefined` if it had none. */
  readonly #groups = new Map<NodeId, GroupName | undefined>()
  readonly #asking = new Map<NodeId, Promise<MembersView | undefined>>()

  constructor(deps: RivalGroupsDeps) {
    this.#deps = deps
  }

  /**
   * Follows the connections until `signal` aborts. A lone founder asks each new peer at once. Any
   * other replica asks its voters, because one of them may have been restored meanwhile.
   */
  follow(transport: MessageTransport, signal: AbortSignal): void {
    const greet = (peer: NodeId): void => {
      const own = this.#deps.own()
      const isVoter = own?.raft.membership.voters.some((voter) => nodeOf(voter) === peer)
      if (own?.isSolo || isVoter) void this.ask(peer)
    }
    const forget = (peer: NodeId): void => void this.#groups.delete(peer)
    transport.addEventListener('peer:up', ({ detail }) => greet(detail.peer), { signal })
    transport.addEventListener('peer:down', ({ detail }) => forget(detail.peer), { signal })
  }

  /** Asks a random peer. The known rivals are asked too, because they may have yielded. */
  async askAny(peers: readonly NodeId[], random: Random): Promise<MembersView | undefined> {
    for (const rival of peers) if (this.has(rival)) void this.ask(rival)
    const peer = peers[random.below(Math.max(1, peers.length))]
    return peer === undefined ? undefined : await this.ask(peer)
  }

  /** Asks a peer for its group, and records the answer. */
  async ask(peer: NodeId): Promise<MembersView | undefined> {
    const asking = this.#asking.get(peer) ?? this.#ask(peer)
    this.#asking.set(peer, asking)
    return await asking
  }

  async #ask(peer: NodeId): Promise<MembersView | undefined> {
    const view = await this.#deps.viewOf(peer).finally(() => this.#asking.delete(peer))
    const isKnown = this.list().some(({ group }) => group === view?.group)
    this.#groups.set(peer, view?.group)
    const own = this.#deps.own()
    if (own === undefined || view === undefined) return view
    const meeting = judgeMeeting(own, view)
    if (meeting === 'yield' || meeting === 'follow') this.#deps.found(view)
    if (meeting === 'conflict' && !isKnown) {
      const fields = { own: own.group, rival: view.group, peer }
      this.#deps.logger.log('error', 'a peer belongs to another group of the shared state', fields)
    }
    return view
  }

  /**
   * Returns whether a peer must be asked before it is served. A lone founder asks each, because the
   * peer may take it for the leader that it was before it lost its directory.
   */
  isInDoubt(peer: NodeId, isSolo: boolean): boolean {
    return this.#groups.has(peer) ? this.has(peer) : isSolo
  }

  has(peer: NodeId): boolean {
    const group = this.#groups.get(peer)
    return group !== undefined && this.#deps.isRival(group)
  }

  list(): RivalGroup[] {
    const rivals = [...this.#groups.keys()].filter((peer) => this.has(peer))
    const byGroup = Map.groupBy(rivals, (peer) => this.#groups.get(peer) ?? '')
    return [...byGroup].map(([group, nodes]) => ({ group, nodes }))
  }
}
