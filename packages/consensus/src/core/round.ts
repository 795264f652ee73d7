/**
 * BFT agreement on one height, view by view: Simplex (Chan and Pass 2023) with one value per
 * height. There are no locks, because a proposal carries its own justification. Safety rests only
 * on a member never notarizing twice, finalizing twice, or both nullifying and finalizing in one
 * view.
 */
import { areEqual } from '@mycelium/identity/core'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { VIEW_MS_MAX, VIEWS_MAX } from '../constants.ts'
import { DivergedError, VoteFolderError } from '../errors.ts'
import type { Hash } from '../wire.ts'
import { openBlock, votesOf, type Batch, type Block, type Decided, type Quorum } from './batch.ts'
import { VOTE, type Vote } from './certificate.ts'
import { send, type Context } from './effects.ts'
import type { Ledger } from './ledger.ts'
import { isVacant, faultsMaxOf, type Seat } from './members.ts'
import type { Ballot, Note, Proof, Propose, RoundMessage } from './messages.ts'
import type { Pool } from './pool.ts'
import { draftBatch, isAcceptable } from './proposal.ts'
import { Tally } from './tally.ts'

export const viewLengthMs = (viewMs: number, view: number): number =>
  Math.min(VIEW_MS_MAX, viewMs * (1 + view / 4))

const placeOf = (kind: Vote['kind'], view: number): string => `${kind} ${view}`

export class Round {
  readonly height: number
  readonly tally: Tally
  view = 1
  deadline: MonotonicMs | undefined
  readonly #context: Context
  readonly #ledger: Ledger
  readonly #pool: Pool
  readonly #seats: readonly Seat[]
  readonly #others: readonly NodeId[]
  /** The index of this member's seat, or -1 if it has no vote. */
  readonly #index: number
  /**
   * The durable state besides the view: own votes and quorums by kind and view, batches by value.
   */
  readonly #own = new Map<string, Ballot>()
  readonly #quorums = new Map<string, Quorum>()
  readonly #batches = new Map<Hash | undefined, Batch>()
  #finalization: Quorum | undefined
  #proposed: Propose | undefined
  /** The value whose block was requested since the last timeout. */
  #wanted: Hash | undefined
  /**
   * The peers that got a block since then. Short requests must not earn unlimited long responses.
   */
  readonly #given = new Set<NodeId>()

  constructor(context: Context, ledger: Ledger, pool: Pool) {
    const { crypto, self, voteSigner } = context
    this.#context = context
    this.#ledger = ledger
    this.#pool = pool
    this.height = ledger.height + 1
    this.#seats = ledger.seats
    this.#others = ledger.members.filter((node) => node !== self.node)
    this.#index = this.#seats.findIndex(
      ({ signer, body }) => signer === self.node && areEqual(body.voteKey, voteSigner.publicKey),
    )
    this.tally = new Tally(crypto, this.#seats)
  }

  get isSeated(): boolean {
    return this.#index >= 0
  }

  restore(note: Note): void {
    switch (note.type) {
      case 'view':
        this.view = note.view
        return
      case 'vote':
        return this.#remember(note)
      case 'quorum': {
        const { kind, view } = note.quorum.vote
        return void this.#quorums.set(placeOf(kind, view), note.quorum)
      }
      case 'block':
        return void this.#batches.set(note.value, openBlock(this.#context.crypto, note.block))
    }
  }

  /**
   * Handles a message.
   * @param message - must belong to this log and height
   */
  receive(from: NodeId, message: RoundMessage): void {
    const index = this.#indexOf(from)
    if (index < 0) return
    switch (message.type) {
      case 'vote':
        this.tally.add(index, message, this.view)
        return this.#count(message.vote)
      case 'propose':
        return this.#consider(index, message)
      case 'enter': {
        const view = (message.proof.at(-1)?.vote.view ?? 0) + 1
        if (view > this.view && this.#proves(message.proof, view)) this.#enter(view)
        return this.#finalizeLate(message.proof)
      }
      case 'want': {
        const block = this.#batches.get(message.value)
        if (block === undefined || this.#given.has(from)) return
        this.#given.add(from)
        return send(this.#context, [from], { type: 'block', height: this.height, block })
      }
      case 'block':
        return this.#takeBlock(message.block, this.#wanted)
    }
  }

  /** Takes a vote that arrives after the decision, because it can still prove equivocation. */
  receiveLate(from: NodeId, ballot: Ballot): void {
    this.tally.add(this.#indexOf(from), ballot, this.view)
  }

  receiveDecision(quorum: Quorum, block: Block): void {
    if (quorum.vote.kind !== 'finalize' || !this.#check(quorum)) return
    this.#finalization = quorum
    this.#takeBlock(block, quorum.vote.value)
  }

  /** Ends the round if its height is decided. */
  conclude(): Decided | undefined {
    const quorum = this.#finalization
    if (quorum === undefined) return undefined
    const batch = this.#batchOf(quorum)
    if (batch === undefined) return undefined
    this.#note({ type: 'quorum', quorum })
    return { batch, votes: votesOf(quorum, this.#seats) }
  }

  /** Does what is due without a message: propose, give up on a leader, or set the timer. */
  act(): void {
    if (!this.isSeated) return
    const { now, viewMs, connected } = this.#context
    const isCalled = this.tally.voterCount > faultsMaxOf(this.#seats.length)
    if (this.view === 1 && this.#own.size === 0 && !isCalled && !this.#pool.hasWork()) {
      this.deadline = undefined
      return
    }
    if (now.monotonicMs >= (this.deadline ?? Infinity)) this.#timeOut()
    for (let view = 0; view !== this.view;) {
      view = this.view
      const index = this.#leaderOf(view)
      const leader = this.#seats[index]
      if (leader === undefined || this.#has('notarize') || this.#has('nullify')) break
      if (index === this.#index) this.#propose()
      else if (isVacant(leader) || !connected.has(leader.signer)) this.#nullify()
    }
    this.deadline ??= now.monotonicMs + viewLengthMs(viewMs, this.view)
  }

  /** Resends the messages that may have been lost. */
  repeat(to: readonly NodeId[]): void {
    if (this.#proposed === undefined) this.#announce(to)
    else send(this.#context, to, this.#proposed)
    for (const ballot of this.#ballots()) send(this.#context, to, { type: 'vote', ...ballot })
  }

  #timeOut(): void {
    this.deadline = undefined
    this.#wanted = undefined
    this.#given.clear()
    this.#pool.forward()
    if (this.#has('finalize') && this.view < VIEWS_MAX) return this.#enter(this.view + 1)
    this.repeat(this.#others)
    this.#nullify()
  }

  /** Votes to skip this view. The last view never ends, and waits for its leader. */
  #nullify(): void {
    if (this.#has('nullify') || this.#has('finalize') || this.view === VIEWS_MAX) return
    this.#cast('nullify', undefined)
  }

  #propose(): void {
    const proof = this.#proof()
    const { batch, approvals } =
      proof[0]?.vote.kind === 'notarize'
        ? { batch: this.#batchOf(proof[0]), approvals: [] }
        : draftBatch(this.#context, this.#ledger, this.#pool, this.view)
    if (batch === undefined) return
    this.#keep(batch)
    const ballot = this.#sign('notarize', batch.value)
    this.#proposed = { type: 'propose', ...ballot, proof, block: batch, approvals }
    send(this.#context, this.#others, this.#proposed)
    this.#count(ballot.vote)
  }

  #consider(index: number, proposal: Propose): void {
    const { vote, proof, block, approvals } = proposal
    if (vote.kind !== 'notarize' || index !== this.#leaderOf(vote.view)) return
    if (vote.view < this.view || !this.#proves(proof, vote.view)) return
    if (vote.view > this.view) this.#enter(vote.view)
    this.#finalizeLate(proof)
    this.tally.add(index, proposal, this.view)
    this.#count(vote)
    if (!this.isSeated || vote.view !== this.view) return
    if (this.#has('notarize') || this.#has('nullify')) return
    const batch = openBlock(this.#context.crypto, block)
    const isRight =
      proof[0]?.vote.kind === 'notarize'
        ? batch.value === proof[0].vote.value
        : isAcceptable(this.#context, this.#ledger, this.#pool, { batch, approvals }, this.view)
    if (!isRight || batch.value !== vote.value) return
    this.#keep(batch)
    this.#cast('notarize', batch.value)
  }

  #count(vote: Vote): void {
    if (vote.kind === 'finalize') {
      this.#finalization ??= this.tally.quorumFor(vote)
      return
    }
    if (vote.view !== this.view || this.#has('finalize')) return
    if (vote.kind === 'notarize' && (this.#has('nullify') || !this.isSeated)) return
    const quorum = this.tally.quorumFor(vote)
    if (quorum === undefined) return
    this.#learn(quorum)
    if (vote.kind === 'notarize') this.#cast('finalize', vote.value)
    else this.#enter(vote.view + 1)
  }

  /**
   * Finalizes a view that this member has already left. Otherwise a Byzantine member that gets each
   * notarization first could push the honest ones from view to view before they finalize, up to the
   * last.
   */
  #finalizeLate([first]: Proof): void {
    if (first?.vote.kind !== 'notarize' || !this.isSeated) return
    const { view, value } = first.vote
    if (view >= this.view || this.#has('nullify', view) || this.#has('finalize', view)) return
    if (this.#proves([first], view + 1)) this.#cast('finalize', value, view)
  }

  #enter(view: number): void {
    if (view > VIEWS_MAX) return
    this.view = view
    this.deadline = undefined
    this.#proposed = undefined
    this.#note({ type: 'view', view })
    this.#announce(this.#others)
    for (const vote of this.tally.votesIn(view)) this.#count(vote)
  }

  #announce(to: readonly NodeId[]): void {
    if (this.view === 1) return
    send(this.#context, to, { type: 'enter', height: this.height, proof: this.#proof() })
  }

  #proof(): Proof {
    const proof: Quorum[] = []
    for (let view = this.view - 1; view > 0 && proof[0]?.vote.kind !== 'notarize'; view--) {
      const quorum =
        this.#quorums.get(placeOf('notarize', view)) ?? this.#quorums.get(placeOf('nullify', view))
      if (quorum !== undefined) proof.unshift(quorum)
    }
    return proof
  }

  /**
   * Returns whether a proof justifies a view. Its quorums are kept, as evidence in case more than f
   * members are Byzantine.
   */
  #proves(proof: Proof, view: number): boolean {
    const isNotarized = proof[0]?.vote.kind === 'notarize'
    const first = view - proof.length
    if (first !== 1 && !isNotarized) return false
    return proof.every((quorum, at) => {
      const { vote } = quorum
      const kind = at === 0 && isNotarized ? 'notarize' : 'nullify'
      if (vote.kind !== kind || vote.view !== first + at) return false
      if (!this.#knows(vote) && !this.#check(quorum)) return false
      this.#learn(quorum)
      return true
    })
  }

  /** Verifies a quorum that another member collected. */
  #check(quorum: Quorum): boolean {
    const { vote, signatures } = quorum
    if (vote.log !== this.#ledger.roster.log || vote.height !== this.height) return false
    if (!this.tally.isQuorum(quorum)) return false
    for (const [index, signature] of signatures) {
      if (index === this.#index && !this.#own.has(placeOf(vote.kind, vote.view))) {
        throw new VoteFolderError(
          `the directory lacks a vote that its key cast at height ${this.height}, so it was ` +
            'restored or copied: remove it, and let the members decide a new seat',
        )
      }
      this.tally.add(index, { vote, signature }, this.view, true)
    }
    return true
  }

  #knows({ kind, view, value }: Vote): boolean {
    const known = this.#quorums.get(placeOf(kind, view))
    return known !== undefined && known.vote.value === value
  }

  #learn(quorum: Quorum): void {
    if (this.#knows(quorum.vote)) return
    this.#quorums.set(placeOf(quorum.vote.kind, quorum.vote.view), quorum)
    this.#note({ type: 'quorum', quorum })
  }

  /** Returns the batch that a quorum voted for, or requests it if it is missing. */
  #batchOf({ vote: { value } }: Quorum): Batch | undefined {
    const batch = this.#batches.get(value)
    if (batch === undefined && value !== undefined && value !== this.#wanted) {
      this.#wanted = value
      send(this.#context, this.#others, { type: 'want', height: this.height, value })
    }
    return batch
  }

  #takeBlock(block: Block, value: Hash | undefined): void {
    if (value === undefined || this.#batches.has(value)) return
    const batch = openBlock(this.#context.crypto, block)
    if (batch.value === value) this.#keep(batch)
  }

  /**
   * Stores a batch.
   * @param batch - one that this member or a quorum found acceptable
   */
  #keep(batch: Batch): void {
    if (this.#batches.has(batch.value)) return
    if (!this.#ledger.isNext(batch.header)) throw new DivergedError(this.height)
    this.#batches.set(batch.value, batch)
    this.#note({ type: 'block', value: batch.value, block: batch })
  }

  #cast(kind: Vote['kind'], value: Hash | undefined, view = this.view): void {
    const ballot = this.#sign(kind, value, view)
    send(this.#context, this.#others, { type: 'vote', ...ballot })
    this.#count(ballot.vote)
  }

  #sign(kind: Vote['kind'], value: Hash | undefined, view = this.view): Ballot {
    const vote = { log: this.#ledger.roster.log, height: this.height, view, kind, value }
    const ballot = { vote, signature: this.#context.voteSigner.sign(VOTE.bytesOf(vote)) }
    this.#note({ type: 'vote', ...ballot })
    this.#remember(ballot)
    return ballot
  }

  #remember(ballot: Ballot): void {
    this.#own.set(placeOf(ballot.vote.kind, ballot.vote.view), ballot)
    this.tally.add(this.#index, ballot, this.view, true)
  }

  /** Returns this member's votes in the current view. */
  #ballots(): Ballot[] {
    const kinds = ['notarize', 'nullify', 'finalize'] as const
    return kinds.flatMap((kind) => this.#own.get(placeOf(kind, this.view)) ?? [])
  }

  #has(kind: Vote['kind'], view = this.view): boolean {
    return this.#own.has(placeOf(kind, view))
  }

  #leaderOf(view: number): number {
    return (this.height + view) % this.#seats.length
  }

  #indexOf(node: NodeId): number {
    return this.#seats.findIndex(({ signer }) => signer === node)
  }

  #note(note: Note): void {
    this.#context.effects.push({ type: 'note', height: this.height, note })
  }
}
