/**
 * A client's search for the leader. It assumes the node that last served it or was named, and
 * otherwise asks one node after another. No I/O: the caller sends the queries and reports the
 * responses.
 */
import type { MonotonicMs, NodeId, Random } from '@mycelium/interface'
import { Backoff } from './backoff.ts'

/** How long a leader query may go unanswered before the next node is asked as well. */
export const ASK_PATIENCE_MS = 50

export class LeaderSearch {
  readonly #pause: Backoff
  #leader: NodeId | undefined
  /** True if the presumed leader is silent. It stays presumed until another is named. */
  #isSuspected = false
  /** The nodes that were asked in this round. */
  readonly #asked = new Set<NodeId>()
  /**
   * The nodes that turned out not to lead. In this round, only their own claim to lead is believed.
   */
  readonly #refuted = new Set<NodeId>()
  /** The nodes that were asked and have not responded. */
  readonly #waiting = new Set<NodeId>()
  /** The first round of a search has no pauses, because usually some node knows the leader. */
  #isFirstRound = true
  #askAt: MonotonicMs = -Infinity

  constructor(random: Pick<Random, 'below'>) {
    this.#pause = new Backoff(random)
  }

  /** The presumed leader. */
  get leader(): NodeId | undefined {
    return this.#leader
  }

  get isSearching(): boolean {
    return this.#leader === undefined || this.#isSuspected
  }

  /** Returns when {@link next} may have a node to ask. */
  nextDeadline(): MonotonicMs | undefined {
    return this.isSearching ? this.#askAt : undefined
  }

  /**
   * Returns the node to ask now, if any. The caller then calls {@link named} or {@link failed}.
   *
   * @param nodes - the reachable nodes, likely leaders first
   */
  next(nodes: readonly NodeId[], now: MonotonicMs): NodeId | undefined {
    if (!this.isSearching || now < this.#askAt) return undefined
    this.#pause.begin(now)
    let node = nodes.find((one) => this.#mayAsk(one))
    if (node === undefined) {
      const wasFirstRound = this.#isFirstRound
      this.#beginRound()
      // Later rounds have already paused after each response.
      if (!wasFirstRound) node = nodes.find((one) => this.#mayAsk(one))
    }
    if (node === undefined) {
      this.#askAt = this.#pause.after(now)
      return undefined
    }
    this.#asked.add(node)
    this.#waiting.add(node)
    this.#askAt = now + ASK_PATIENCE_MS
    return node
  }

  /**
   * Records that `by` named itself, another node or nobody as the leader. Another node that was
   * refuted in this round is not believed.
   */
  named(by: NodeId, leader: NodeId | undefined, now: MonotonicMs): void {
    this.#answered(by, now)
    if (!this.isSearching || leader === undefined) return
    if (leader === by || !this.#refuted.has(leader)) this.#believe(leader)
  }

  /**
   * Records that `by` refused a request because it does not lead. The leader that it names is
   * believed unless it was refuted in this round.
   */
  refused(by: NodeId, leader: NodeId | undefined, now: MonotonicMs): void {
    if (by !== this.#leader) return
    this.#lose(by, now)
    if (leader !== undefined && !this.#refuted.has(leader)) this.#believe(leader)
  }

  /** Records that `by` is unreachable or has timed out. */
  failed(by: NodeId, now: MonotonicMs): void {
    this.#answered(by, now)
    if (by === this.#leader) this.#lose(by, now)
  }

  /** Records that `by` served a request that only a leader can serve. */
  served(by: NodeId): void {
    // After a restore, the leader refuses leases for a minute, but it serves keys meanwhile.
    if (this.#leader === undefined) this.#pause.end()
    if (by !== this.#leader) return
    this.#pause.end()
    this.#isSuspected = false
    this.#restart()
  }

  /** Records that the presumed leader's response is overdue, so that other nodes are asked. */
  suspect(): void {
    if (this.#leader === undefined || this.#isSuspected) return
    this.#isSuspected = true
    this.#restart()
    this.#asked.add(this.#leader)
    this.#refuted.add(this.#leader)
  }

  /** Records that a node has disconnected. */
  down(node: NodeId, now: MonotonicMs): void {
    this.#waiting.delete(node)
    if (node !== this.#leader) return
    this.#pause.end()
    this.#restart()
    this.#lose(node, now)
  }

  /** Records that a node has connected. */
  up(node: NodeId): void {
    this.#asked.delete(node)
    this.#refuted.delete(node)
    this.#askAt = -Infinity
  }

  #mayAsk(node: NodeId): boolean {
    return !this.#asked.has(node) && !this.#waiting.has(node)
  }

  #believe(leader: NodeId): void {
    this.#leader = leader
    this.#isSuspected = false
  }

  #lose(by: NodeId, now: MonotonicMs): void {
    this.#leader = undefined
    this.#isSuspected = false
    this.#pause.begin(now)
    this.#asked.add(by)
    this.#refuted.add(by)
  }

  #restart(): void {
    this.#beginRound()
    this.#isFirstRound = true
    this.#askAt = -Infinity
  }

  #beginRound(): void {
    this.#asked.clear()
    this.#refuted.clear()
    this.#isFirstRound = false
  }

  #answered(by: NodeId, now: MonotonicMs): void {
    if (!this.#waiting.delete(by)) return
    this.#askAt = this.#isFirstRound ? now : this.#pause.after(now)
  }
}
