import type { Clock, MonotonicMs, NodeId, Random } from '@mycelium/interface'
import { ASK_TIMEOUT_MS } from '../constants.ts'
import { LeaderSearch } from '../core/client/leader-search.ts'

/** What a replica reports about its group. */
export interface GroupNews {
  /** Absent if the replica knows of no leader. */
  readonly leader?: NodeId
  readonly members: readonly NodeId[]
  readonly voters: readonly NodeId[]
}

export interface FinderDeps {
  readonly clock: Clock
  readonly random: Random
  /** Returns the reachable nodes, likely leaders first. */
  readonly nodes: () => readonly NodeId[]
  /**
   * Asks a node about its group. Resolves to undefined if it knows of none; rejects without a
   * response.
   */
  readonly ask: (node: NodeId, signal: AbortSignal) => Promise<GroupNews | undefined>
  /** Called when the presumed leader changes. */
  readonly found: (leader: NodeId) => void
  /** Requests a call of {@link LeaderFinder.tick} at this time. */
  readonly arm: (at: MonotonicMs) => void
}

/** Does the I/O for a `LeaderSearch`, while a caller needs the leader. */
export class LeaderFinder {
  readonly #deps: FinderDeps
  readonly #search: LeaderSearch
  readonly #asks = new Set<AbortController>()
  /** The members that were asked since the last response and have not responded. */
  readonly #silent = new Set<NodeId>()
  #told: NodeId | undefined
  #members: readonly NodeId[] = []
  #voters: readonly NodeId[] = []
  #isClosed = false

  constructor(deps: FinderDeps) {
    this.#deps = deps
    this.#search = new LeaderSearch(deps.random)
  }

  get leader(): NodeId | undefined {
    return this.#search.leader
  }

  /**
   * Returns the reachable nodes known to be replicas, or all reachable nodes if there are none.
   * @param others - the replicas that the caller knows of
   */
  candidates(others: readonly NodeId[] = []): readonly NodeId[] {
    const nodes = this.#deps.nodes()
    const members = nodes.filter((node) => this.#members.includes(node) || others.includes(node))
    return members.length > 0 ? members : nodes
  }

  /** The voters according to the latest response. */
  get voters(): readonly NodeId[] {
    return this.#voters
  }

  get knowsMembers(): boolean {
    return this.#members.length > 0
  }

  /** Sends the requests that are due. */
  tick(): void {
    const { clock, arm } = this.#deps
    if (this.#isClosed) return
    for (;;) {
      const members = this.candidates()
      // If all known members are silent, try every node: the membership may have changed.
      const areSilent = members.every((member) => this.#silent.has(member))
      const node = this.#search.next(areSilent ? this.#deps.nodes() : members, clock.now())
      if (node === undefined) break
      void this.#ask(node)
    }
    const deadline = this.#search.nextDeadline()
    if (deadline !== undefined) arm(deadline)
  }

  suspect(): void {
    this.#search.suspect()
    this.tick()
  }

  served(by: NodeId): void {
    this.#search.served(by)
  }

  refused(by: NodeId, leader: NodeId | undefined): void {
    this.#search.refused(by, leader, this.#deps.clock.now())
    this.#tell()
  }

  failed(by: NodeId): void {
    this.#search.failed(by, this.#deps.clock.now())
    this.#tell()
  }

  down(node: NodeId): void {
    this.#search.down(node, this.#deps.clock.now())
    this.#tell()
  }

  up(node: NodeId): void {
    this.#search.up(node)
  }

  close(): void {
    this.#isClosed = true
    for (const ask of this.#asks) ask.abort(new Error('the client is closed'))
  }

  async #ask(node: NodeId): Promise<void> {
    const { clock, ask } = this.#deps
    const late = new AbortController()
    this.#asks.add(late)
    if (this.#members.includes(node)) this.#silent.add(node)
    const cancel = clock.schedule(clock.now() + ASK_TIMEOUT_MS, () => {
      late.abort(new Error(`no answer in ${ASK_TIMEOUT_MS} ms`))
    })
    try {
      const news = await ask(node, late.signal)
      if (news !== undefined) {
        this.#members = news.members
        this.#voters = news.voters
        this.#silent.clear()
      } else this.#members = this.#members.filter((member) => member !== node)
      this.#search.named(node, news?.leader, clock.now())
    } catch {
      // Any error counts as no response from this node.
      this.#search.failed(node, clock.now())
    } finally {
      cancel()
      this.#asks.delete(late)
    }
    this.#tell()
  }

  #tell(): void {
    if (this.#isClosed) return
    const { leader } = this.#search
    const isNew = leader !== undefined && leader !== this.#told
    this.#told = leader
    if (isNew) this.#deps.found(leader)
  }
}
