/**
 * The pool of pending entries. Changes wait for the members' approval, then all entries wait for a
 * height. Nothing here is durable: the submitter offers an entry again until it is decided or
 * dropped.
 */
import type { MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import {
  BATCH_BYTES_MAX,
  CLOCK_TOLERANCE_MS,
  ENTRY_BYTES_MAX,
  GRACE_MS,
  PROPOSAL_MS_MAX,
  TURN_CHANGES_MAX,
} from '../constants.ts'
import type { Hash } from '../wire.ts'
import { Approvals } from './approvals.ts'
import { leafOf, type Leaf } from './batch.ts'
import type { Item } from './claim.ts'
import { send, type Context, type DropReason } from './effects.ts'
import type { Ledger } from './ledger.ts'
import { APPROVAL, type Approval, type Offer, type Opinion } from './messages.ts'
import { OpinionDelay } from './opinion-delay.ts'
import { Accounts, FOLLOWERS, inTurns, Parcel } from './quotas.ts'
import { sign, unlessRefused } from './signed.ts'

/** Own entries are offered again after 2, 4, 8, ... ticks of `viewMs`, then at this interval. */
const REPEAT_TICKS_MAX = 32

export interface Waiting {
  readonly item: Item
  readonly accounts: readonly string[]
  /** The approvals of current members, up to a quorum. */
  readonly approvals: Map<NodeId, Approval>
  readonly rejectedBy: Set<NodeId>
  opinion: 'unasked' | 'asked' | 'approve' | 'reject'
  /** The ticks since this node submitted the entry, or `undefined` if it has not. */
  ticks: number | undefined
}

export class Pool {
  readonly waiting: Map<Hash, Waiting> = new Map()
  readonly #context: Context
  readonly #ledger: Ledger
  readonly #approvals: Approvals
  readonly #delay: OpinionDelay
  readonly #accounts = new Accounts()
  /** The entries that need no more approvals, oldest first. */
  readonly #ready = new Set<Waiting>()
  /** The entries to offer at the end of the turn. */
  readonly #toOffer = new Set<Waiting>()
  /** The entries to answer once the delay allows it. */
  readonly #toAnswer = new Set<Waiting>()
  /** The entries of the last height. Opinions on them are late, and need not be kept. */
  #lastDecided: ReadonlySet<Hash> = new Set()
  #tickAt: MonotonicMs | undefined

  constructor(context: Context, ledger: Ledger) {
    this.#context = context
    this.#ledger = ledger
    this.#approvals = new Approvals(context.crypto, ledger)
    this.#delay = new OpinionDelay(context)
  }

  /** When `act` is due without an input, or `Infinity` for never. */
  get deadline(): MonotonicMs {
    return Math.min(this.#tickAt ?? Infinity, this.#delay.deadline ?? Infinity)
  }

  /** Returns the verified item for a leaf, or undefined if the entry is invalid. */
  itemOf(leaf: Leaf): Item | undefined {
    return this.waiting.get(leaf.id)?.item ?? unlessRefused(() => this.#ledger.prove(leaf))
  }

  /** Submits an entry. It ends with the effect `decided` or `dropped`. */
  submit(item: Item): void {
    const { self, effects } = this.#context
    const accounts = this.#accountsOf(self.node, item)
    const waiting = this.waiting.get(item.id) ?? this.#admit(item, accounts)
    if (typeof waiting === 'string') {
      return void effects.push({ type: 'dropped', id: item.id, reason: waiting, rejectedBy: [] })
    }
    if (waiting.ticks === undefined) this.#toOffer.add(waiting)
    waiting.ticks ??= 0
    this.#ask(waiting)
  }

  receiveOffer(from: NodeId, { entries, approvals }: Offer): void {
    const approvalsOf = this.#approvals.index(approvals)
    const latest = this.#time + PROPOSAL_MS_MAX + CLOCK_TOLERANCE_MS
    const { size } = this.waiting
    for (const entry of entries) {
      const item = this.itemOf(leafOf(this.#context.crypto, entry))
      if (item === undefined) continue
      const known = this.waiting.get(item.id)
      if (known !== undefined && this.#ready.has(known)) continue
      const given = approvalsOf(item.id)
      const isRequest = entry.type === 'change' && given.length < this.#ledger.quorum
      if (isRequest && entry.proposer !== from) continue
      const waiting = known ?? this.#admit(item, this.#accountsOf(from, item))
      if (typeof waiting === 'string') continue
      for (const approval of given) this.#approve(waiting, approval)
      if (isRequest && known === undefined && entry.expiresAt > latest) waiting.opinion = 'reject'
      if (isRequest) this.#toAnswer.add(waiting)
      this.#ask(waiting)
    }
    if (this.waiting.size === size) return
    for (const [member, opinions] of this.#approvals.early) {
      this.#approvals.early.set(
        member,
        opinions.filter((opinion) => !this.#hear(member, opinion)),
      )
    }
  }

  receiveOpinion(from: NodeId, opinion: Opinion): void {
    if (!this.#ledger.members.includes(from)) return
    if (!this.#hear(from, opinion)) this.#approvals.keepEarly(from, opinion)
  }

  /** Takes the answer to the effect `consider`. */
  opine(id: Hash, isApproved: boolean): void {
    const waiting = this.waiting.get(id)
    if (waiting?.opinion !== 'asked') return
    waiting.opinion = isApproved ? 'approve' : 'reject'
    this.#toAnswer.add(waiting)
    const { entry } = waiting.item
    if (entry.type === 'change') this.#delay.arrived(entry.proposer)
  }

  /** Returns a test for whether an entry has enough approvals, in the pool or among these. */
  approvedWith(approvals: readonly Approval[]): (item: Item) => boolean {
    const approvalsOf = this.#approvals.index(approvals)
    const { quorum } = this.#ledger
    return ({ id, entry }) =>
      entry.type !== 'change' ||
      (this.waiting.get(id)?.approvals.size ?? 0) >= quorum ||
      approvalsOf(id).length >= quorum
  }

  /**
   * Returns whether to start a height. An entry that needs no approvals must not expire during it,
   * because an empty height counts against nobody's quota.
   */
  hasWork(): boolean {
    for (const { item } of this.#ready) {
      if (this.#ledger.judge(item, this.#time) !== 'now') continue
      if (item.entry.type === 'change') return true
      if (this.#ledger.judge(item, this.#time + GRACE_MS) !== 'expired') return true
    }
    return false
  }

  /** Selects entries that can be decided together, round-robin across senders. */
  select(time: UnixMs, bytesMax: number): Parcel {
    const parcel = new Parcel(bytesMax)
    const subjects = new Set<string>()
    for (const { item, approvals } of inTurns(this.#ready, ({ accounts }) => accounts[0])) {
      if (subjects.has(item.subject) || this.#ledger.judge(item, time) !== 'now') continue
      if (parcel.add(item, approvals.values())) subjects.add(item.subject)
    }
    return parcel
  }

  /** Shows the others that there is work, since a Byzantine node may have told only this member. */
  forward(): void {
    this.#send(this.#others, this.select(this.#time, ENTRY_BYTES_MAX))
  }

  /** Offers this node's own entries to a member that has reconnected. */
  repeat(to: NodeId): void {
    this.#offer(
      [to],
      [...this.waiting.values()].filter(({ ticks }) => ticks !== undefined),
    )
  }

  /** Updates the pool after a height is decided. */
  settle(decided: readonly Leaf[], hasNewMembers: boolean): void {
    for (const { id } of decided) {
      const waiting = this.waiting.get(id)
      if (waiting === undefined) continue
      this.#remove(waiting)
      this.#toAnswer.delete(waiting)
    }
    if (this.#toAnswer.size === 0) this.#delay.end()
    this.#lastDecided = new Set(decided.map(({ id }) => id))
    this.#delay.expectAfter(decided)
    if (hasNewMembers) this.#recount()
    this.#sweep()
  }

  /** Ends a turn. */
  act(): void {
    const { now, viewMs } = this.#context
    if (now.monotonicMs >= (this.#tickAt ?? Infinity)) this.#tick()
    if (this.#toOffer.size > 0) this.#offer(this.#others, this.#toOffer)
    if (this.#toAnswer.size > 0 && !this.#delay.holds(this.#ready.size > 0)) {
      this.#answer('approve')
      this.#answer('reject')
      this.#toAnswer.clear()
      this.#delay.end()
    }
    this.#toOffer.clear()
    this.#tickAt = this.waiting.size > 0 ? (this.#tickAt ?? now.monotonicMs + viewMs) : undefined
  }

  get #time(): UnixMs {
    return this.#ledger.timeAt(this.#context.now.unixMs)
  }

  get #others(): NodeId[] {
    return this.#ledger.members.filter((node) => node !== this.#context.self.node)
  }

  /**
   * Returns an entry's quota accounts. Changes that wait for operators have their own, so they
   * cannot crowd out seals and evidence.
   */
  #accountsOf(from: NodeId, { entry }: Item): string[] {
    const own = entry.type === 'change' && entry.proposer === from ? `${from} proposes` : from
    return this.#ledger.members.includes(from) ? [own] : [own, FOLLOWERS]
  }

  #admit(item: Item, accounts: readonly string[]): Waiting | DropReason {
    const verdict = this.#ledger.judge(item, this.#time)
    if (verdict !== 'now' && verdict !== 'later') return verdict
    if (!this.#accounts.hasRoom(accounts, item.sizeBytes)) return 'busy'
    this.#accounts.book(accounts, item.sizeBytes, 1)
    const waiting: Waiting = {
      item,
      accounts,
      approvals: new Map(),
      rejectedBy: new Set(),
      opinion: 'unasked',
      ticks: undefined,
    }
    this.waiting.set(item.id, waiting)
    if (item.entry.type !== 'change') this.#ready.add(waiting)
    return waiting
  }

  /** Asks for this member's approval, once it has applied all that the proposer had. */
  #ask(waiting: Waiting): void {
    const { id, entry } = waiting.item
    const { height, members } = this.#ledger
    if (entry.type !== 'change' || waiting.opinion !== 'unasked' || this.#ready.has(waiting)) return
    if (entry.after > height || !members.includes(this.#context.self.node)) return
    waiting.opinion = 'asked'
    this.#context.effects.push({ type: 'consider', id, entry })
  }

  /** Counts an opinion. Returns false if it names a change that may still arrive. */
  #hear(from: NodeId, opinion: Opinion): boolean {
    let isAllKnown = true
    for (const id of opinion.type === 'approve' ? opinion.approval.body.ids : opinion.ids) {
      const waiting = this.waiting.get(id)
      if (waiting === undefined) isAllKnown &&= this.#lastDecided.has(id)
      else if (opinion.type === 'approve') this.#approve(waiting, opinion.approval)
      else this.#reject(waiting, from)
    }
    return isAllKnown
  }

  #approve(waiting: Waiting, approval: Approval): void {
    const { approvals, rejectedBy } = waiting
    if (this.#ready.has(waiting) || approvals.has(approval.signer)) return
    if (!this.#approvals.counts(approval)) return
    approvals.set(approval.signer, approval)
    rejectedBy.delete(approval.signer)
    if (approvals.size >= this.#ledger.quorum) this.#ready.add(waiting)
  }

  #reject(waiting: Waiting, by: NodeId): void {
    const { members, quorum } = this.#ledger
    if (this.#ready.has(waiting) || waiting.approvals.has(by) || !members.includes(by)) return
    waiting.rejectedBy.add(by)
    if (members.length - waiting.rejectedBy.size < quorum) this.#drop(waiting, 'rejected')
  }

  /** Recounts after a membership change, because only current members' opinions count. */
  #recount(): void {
    this.#approvals.early.clear()
    for (const waiting of this.waiting.values()) {
      if (waiting.item.entry.type !== 'change') continue
      const approvals = [...waiting.approvals.values()]
      waiting.approvals.clear()
      waiting.rejectedBy.clear()
      this.#ready.delete(waiting)
      for (const approval of approvals) this.#approve(waiting, approval)
      this.#toAnswer.add(waiting)
      if (waiting.ticks !== undefined) this.#toOffer.add(waiting)
    }
  }

  #sweep(): void {
    for (const waiting of this.waiting.values()) {
      const verdict = this.#ledger.judge(waiting.item, this.#time)
      if (verdict === 'now') this.#ask(waiting)
      else if (verdict !== 'later') this.#drop(waiting, verdict)
    }
  }

  #tick(): void {
    this.#tickAt = undefined
    this.#sweep()
    for (const waiting of this.waiting.values()) {
      if (waiting.ticks === undefined) continue
      const ticks = ++waiting.ticks
      const isDue = ticks % REPEAT_TICKS_MAX === 0 || (ticks > 1 && (ticks & (ticks - 1)) === 0)
      if (isDue) this.#toOffer.add(waiting)
    }
  }

  #drop(waiting: Waiting, reason: DropReason): void {
    this.#remove(waiting)
    const rejectedBy = [...waiting.rejectedBy].sort()
    this.#context.effects.push({ type: 'dropped', id: waiting.item.id, reason, rejectedBy })
  }

  #remove(waiting: Waiting): void {
    this.waiting.delete(waiting.item.id)
    this.#ready.delete(waiting)
    this.#toOffer.delete(waiting)
    this.#accounts.book(waiting.accounts, waiting.item.sizeBytes, -1)
  }

  #answer(type: Opinion['type']): void {
    const { self } = this.#context
    const all = [...this.#toAnswer].filter(({ opinion }) => opinion === type)
    while (all.length > 0) {
      const items = all.splice(0, TURN_CHANGES_MAX).map(({ item }) => item)
      const ids = items.map(({ id }) => id)
      const body = { log: this.#ledger.roster.log, ids }
      const opinion: Opinion =
        type === 'reject' ? { type, ids } : { type, approval: sign(self, APPROVAL, body) }
      const to = new Set(this.#ledger.members)
      for (const { entry } of items) if (entry.type === 'change') to.add(entry.proposer)
      to.delete(self.node)
      send(this.#context, [...to], opinion)
      if (opinion.type === 'approve') this.#approvals.believe(opinion.approval)
      this.#hear(self.node, opinion)
    }
  }

  #offer(to: readonly NodeId[], all: Iterable<Waiting>): void {
    let parcel = new Parcel(BATCH_BYTES_MAX)
    for (const { item, approvals } of all) {
      if (parcel.add(item, approvals.values())) continue
      this.#send(to, parcel)
      parcel = new Parcel(BATCH_BYTES_MAX)
      parcel.add(item, approvals.values())
    }
    this.#send(to, parcel)
  }

  #send(to: readonly NodeId[], { items, approvals }: Parcel): void {
    if (items.length === 0) return
    const { roster, height } = this.#ledger
    const entries = items.map(({ entry }) => entry)
    send(this.#context, to, {
      type: 'offer',
      log: roster.log,
      height: height + 1,
      entries,
      approvals,
    })
  }
}
