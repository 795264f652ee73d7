/**
 * Who leads, as a client finds out: it believes who answered last or was named, and when nobody is
 * believed it asks one node after the other. Without I/O: the caller asks, and tells the answers.
 */
import type { MonotonicMs, NodeId, Random } from '@mycelium/interface'
import { ASK_PATIENCE_MS } from '../constants.ts'
import { GrowingPause } from './growing-pause.ts'

export class LeaderSearch {
  readonly #pause: GrowingPause
  #leader: NodeId | undefined
  /** The believed leader is silent: it is believed until another is named. */
  #isSuspected = false
  /** In this round of asking. */
  readonly #asked = new Set<NodeId>()
  /** Was believed and did not lead: in this round it is believed only when it says so itself. */
  readonly #refuted = new Set<NodeId>()
  /** Who was asked and has not answered. */
  readonly #waiting = new Set<NodeId>()
  /** The first round of a search goes without pauses: somebody knows, as a rule. */
  #isFirstRound = true
  #askAt: MonotonicMs = -Infinity

  constructor(random: Pick<Random, 'below'>) {
    this.#pause = new GrowingPause(random)
  }

  /** Who is believed to lead. */
  get leader(): NodeId | undefined {
    return this.#leader
  }

  get isSearching(): boolean {
    return this.#leader === undefined || this.#isSuspected
  }

  /** When {@link next} may have somebody to ask. */
  nextDeadline(): MonotonicMs | undefined {
    return this.isSearching ? this.#askAt : undefined
  }

  /**
   * Who is to be asked now who leads; {@link named} or {@link failed} follows.
   *
   * @param nodes - who can be asked, likely leaders first
   */
  next(nodes: readonly NodeId[], now: MonotonicMs): NodeId | undefined {
    if (!this.isSearching || now < this.#askAt) return undefined
    this.#pause.begin(now)
    let node = nodes.find((one) => this.#mayAsk(one))
    if (node === undefined) {
      const wasFirstRound = this.#isFirstRound
      this.#beginRound()
      // In later rounds there was a pause after each answer.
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
   * `by` answered who leads: itself, another, or nobody that it knows of. Another that was refuted
   * in this round is not believed.
   */
  named(by: NodeId, leader: NodeId | undefined, now: MonotonicMs): void {
    this.#answered(by, now)
    if (!this.isSearching || leader === undefined) return
    if (leader === by || !this.#refuted.has(leader)) this.#believe(leader)
  }

  /**
   * `by` was asked for what only a leader does, and does not lead. It may name who does: that is
   * believed unless it was refuted in this round.
   */
  refused(by: NodeId, leader: NodeId | undefined, now: MonotonicMs): void {
    if (by !== this.#leader) return
    this.#lose(by, now)
    if (leader !== undefined && !this.#refuted.has(leader)) this.#believe(leader)
  }

  /** `by` could not be asked, or owes its answer for good. */
  failed(by: NodeId, now: MonotonicMs): void {
    this.#answered(by, now)
    if (by === this.#leader) this.#lose(by, now)
  }

  /** `by` did what only a leader does. */
  served(by: NodeId): void {
    if (by !== this.#leader) return
    this.#pause.end()
    this.#isSuspected = false
    this.#restart()
  }

  /** The believed leader owes an answer for long: somebody else may know better. */
  suspect(): void {
    if (this.#leader === undefined || this.#isSuspected) return
    this.#isSuspected = true
    this.#restart()
    this.#asked.add(this.#leader)
    this.#refuted.add(this.#leader)
  }

  /** The connection to a node ended. */
  down(node: NodeId, now: MonotonicMs): void {
    this.#waiting.delete(node)
    if (node !== this.#leader) return
    this.#pause.end()
    this.#restart()
    this.#lose(node, now)
  }

  /** A node is connected that was not. */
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
