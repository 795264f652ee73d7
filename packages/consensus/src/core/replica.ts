/**
 * The state machine of a member or follower. It takes any number of inputs, then `endTurn` returns
 * their effects together: one write, one signature for all approvals, and one batch.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { DivergedError } from '../errors.ts'
import type { Hash } from '../wire.ts'
import { leafOf, openBlock, votesOf, type Decided } from './batch.ts'
import { CatchUp } from './catch-up.ts'
import type { Item } from './claim.ts'
import { send, type Context, type Effect, type Instant, type ReplicaConfig } from './effects.ts'
import { encodeEvidence } from './evidence.ts'
import { Greetings } from './greetings.ts'
import type { Ledger } from './ledger.ts'
import { decisionIn, type Message, type Note, type RoundMessage } from './messages.ts'
import { Pool } from './pool.ts'
import { Round } from './round.ts'

export type Input =
  | { readonly type: 'message'; readonly from: NodeId; readonly message: Message }
  | { readonly type: 'up' | 'down'; readonly peer: NodeId }
  | { readonly type: 'submit'; readonly item: Item }
  | { readonly type: 'opinion'; readonly id: Hash; readonly isApproved: boolean }

export class Replica {
  readonly ledger: Ledger
  readonly pool: Pool
  round: Round
  readonly #context: Context
  readonly #catchUp: CatchUp
  readonly #greetings: Greetings
  #lastRound: Round | undefined
  /** Buffered messages for the next height: one proposal and one vote of each kind per member. */
  readonly #early = new Map<string, readonly [NodeId, RoundMessage]>()
  /** The peers that are sent this node's height at the end of the turn. */
  readonly #toTell = new Set<NodeId>()

  constructor(config: ReplicaConfig, ledger: Ledger) {
    const now = { monotonicMs: 0, unixMs: 0 }
    this.#context = { ...config, now, connected: new Set(), effects: [] }
    this.ledger = ledger
    this.pool = new Pool(this.#context, ledger)
    this.round = new Round(this.#context, ledger, this.pool)
    this.#catchUp = new CatchUp(this.#context)
    this.#greetings = new Greetings(this.#context)
  }

  /**
   * Replays the notes of `round.height`, before any input. Returns true if that height was decided,
   * so the next one must follow.
   */
  restore(notes: readonly Note[]): boolean {
    const decision = decisionIn(notes)
    if (decision === undefined) {
      for (const note of notes) this.round.restore(note)
      return false
    }
    const [quorum, block] = decision
    this.#apply({
      batch: openBlock(this.#context.crypto, block),
      votes: votesOf(quorum, this.ledger.seats),
    })
    return true
  }

  /** Takes one input. If this or `endTurn` throws, the replica is unusable. */
  step(input: Input, now: Instant): void {
    this.#context.now = now
    switch (input.type) {
      case 'message':
        this.#receive(input.from, input.message)
        return void this.#conclude()
      case 'up':
        this.#context.connected.add(input.peer)
        this.#toTell.add(input.peer)
        this.#greetings.expect(input.peer)
        if (!this.ledger.members.includes(input.peer)) return
        this.pool.repeat(input.peer)
        return this.round.repeat([input.peer])
      case 'down':
        this.#greetings.end(input.peer)
        return void this.#context.connected.delete(input.peer)
      case 'submit':
        return this.pool.submit(input.item)
      case 'opinion':
        return this.pool.opine(input.id, input.isApproved)
    }
  }

  endTurn(now: Instant): Effect[] {
    this.#context.now = now
    do {
      this.pool.act()
      this.round.act()
    } while (this.#conclude())
    const { height } = this.round
    this.#catchUp.act(height)
    for (const peer of this.#greetings.takeDue()) this.#toTell.add(peer)
    send(this.#context, [...this.#toTell], { type: 'at', height })
    this.#toTell.clear()
    return this.#context.effects.splice(0)
  }

  /** Returns when `endTurn` is due without an input, or `Infinity` for never. */
  nextDeadline(): MonotonicMs {
    const [round, pool, catchUp] = [this.round.deadline, this.pool.deadline, this.#catchUp.deadline]
    return Math.min(round ?? Infinity, pool, catchUp ?? Infinity, this.#greetings.deadline)
  }

  #receive(from: NodeId, message: Message): void {
    const { height } = this.round
    switch (message.type) {
      case 'at':
        // The peer may have missed this node's greeting, and be waiting for one.
        if (this.#greetings.end(from)) this.#toTell.add(from)
        return this.#compare(from, message.height, true)
      case 'ask':
        if (message.height >= height) return
        return void this.#context.effects.push({ type: 'serve', to: from, height: message.height })
      case 'decided':
        for (const [quorum, block] of message.heights) {
          if (quorum.vote.height !== this.round.height) continue
          this.round.receiveDecision(quorum, block)
          if (!this.#conclude()) return
          this.#catchUp.helped(from)
          // This makes the peer repeat its lead, in case a slow response made this node give up.
          this.#toTell.add(from)
        }
        return
      case 'offer':
        if (message.log !== this.ledger.roster.log) return
        this.#compare(from, message.height, false)
        return this.pool.receiveOffer(from, message)
      case 'approve':
      case 'reject':
        return this.pool.receiveOpinion(from, message)
      case 'propose':
      case 'vote':
        return this.#receiveBallot(from, message)
      case 'enter':
      case 'want':
      case 'block':
        if (message.height === height) return this.round.receive(from, message)
        return this.#compare(from, message.height, true)
    }
  }

  #receiveBallot(from: NodeId, message: RoundMessage & { type: 'propose' | 'vote' }): void {
    const { log, height, kind, value } = message.vote
    if (log !== this.ledger.roster.log || (kind === 'nullify') !== (value === undefined)) return
    if (height === this.round.height) return this.round.receive(from, message)
    if (height === this.#lastRound?.height) {
      this.#lastRound.receiveLate(from, message)
      // Votes beyond a quorum are always late. A member that is really behind nullifies or enters.
      if (kind !== 'nullify' && message.vote.view === 1) return
    }
    if (height === this.round.height + 1 && this.ledger.members.includes(from)) {
      this.#early.set(`${from} ${message.type === 'vote' ? kind : message.type}`, [from, message])
    }
    this.#compare(from, height, false)
  }

  #compare(from: NodeId, height: number, isCertain: boolean): void {
    const lead = height - this.round.height
    if (lead < 0) this.#toTell.add(from)
    if (lead <= 0) return
    const isMember = this.ledger.members.includes(from)
    const isUrgent = lead > 1 || (isCertain && this.round.tally.voterCount === 0)
    this.#catchUp.hear(from, height, { isMember, isUrgent })
  }

  /** Advances to the next height if this one is decided. */
  #conclude(): boolean {
    this.#accuse(this.#lastRound)
    this.#accuse(this.round)
    const decided = this.round.conclude()
    if (decided === undefined) return false
    const { effects, connected } = this.#context
    if (this.round.isSeated) {
      for (const peer of connected) if (!this.ledger.members.includes(peer)) this.#toTell.add(peer)
    }
    effects.push({ type: 'decided', decided })
    this.#apply(decided)
    for (const [from, message] of this.#early.values()) this.round.receive(from, message)
    this.#early.clear()
    this.#conclude()
    return true
  }

  #apply(decided: Decided): void {
    const { leaves, header } = decided.batch
    const { roster } = this.ledger
    const items = leaves.flatMap((leaf) => this.pool.itemOf(leaf) ?? [])
    if (items.length < leaves.length || !this.ledger.isNext(header)) {
      throw new DivergedError(header.height)
    }
    this.ledger.apply(decided, items)
    this.pool.settle(leaves, roster !== this.ledger.roster)
    this.#lastRound = this.round
    this.round = new Round(this.#context, this.ledger, this.pool)
  }

  #accuse(round: Round | undefined): void {
    const { crypto, effects } = this.#context
    for (const evidence of round?.tally.found.splice(0) ?? []) {
      const leaf = leafOf(crypto, { type: 'evidence', data: encodeEvidence(evidence) })
      effects.push({ type: 'evidence', evidence })
      this.pool.submit(this.ledger.prove(leaf))
    }
  }
}
