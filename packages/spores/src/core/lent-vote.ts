/**
 * The third vote of two machines, as one of them has it in one life. The voter is a list of
 * numbered records at a place, each created once, each `free` or held by a member. Who has created
 * the newest, held one answers for the voter, and is a majority alone. While the newest is free
 * nobody does, so all that is agreed on is on both disks, and either may go on.
 *
 * ```text
 * idle -> taking -> held <-> paused -> freeing -> idle
 * ```
 *
 * Time decides only when something is tried, never who has the vote. ADR 0026 has the rules.
 */
import type { MonotonicMs, UnixMs } from '@mycelium/interface'
import type { EntryId, LogIndex, Message, RaftId, Term } from '@mycelium/raft/core'
import { GIVE_BACK_MS } from '../constants.ts'

export interface VoteRecord {
  /** 1, 2, 3 ... */
  readonly number: number
  /** `undefined`: the vote is free. */
  readonly holder: RaftId | undefined
  /** Of its writer: random. */
  readonly life: string
  /** This much at least was agreed on, or acknowledged by the voter. */
  readonly end: EntryId
  /** By the writer's clock; for people. */
  readonly at: UnixMs
}

export type Hold = 'idle' | 'taking' | 'held' | 'paused' | 'freeing'

/** What the member sees now. */
export interface Sight {
  readonly leader: RaftId | undefined
  readonly term: Term
  /** The last entry that is synchronised on the own disk. */
  readonly durable: EntryId
  /** The last of those that is known to be committed. */
  readonly agreed: EntryId
  /** At the leader: what the other has acknowledged. */
  readonly match: LogIndex
  /** Of the entry there; `undefined`: not known. */
  readonly matchTerm: Term | undefined
  /** The other has been of no help for too long. */
  readonly isAlone: boolean
  /** Nothing of this machine speaks against taking a free vote. */
  readonly isFit: boolean
  /** Nothing is known against the place. */
  readonly isPlaceWell: boolean
  readonly unixMs: UnixMs
}

export interface LentVoteInit {
  readonly self: RaftId
  readonly other: RaftId
  readonly life: string
}

export const NO_ENTRY: EntryId = { term: 0, index: 0 }

export class LentVote {
  readonly #init: LentVoteInit
  #hold: Hold = 'idle'
  #newest: VoteRecord | undefined
  #wanted: VoteRecord | undefined
  /** Where the voter's log ends, as far as is known here. */
  #end: EntryId = NO_ENTRY
  /** While it holds: what the other must reach to count as near. While paused: since when. */
  #goal: { readonly index: LogIndex; readonly at: MonotonicMs } = { index: 0, at: -Infinity }

  constructor(init: LentVoteInit) {
    this.#init = init
  }

  get hold(): Hold {
    return this.#hold
  }

  get isHolding(): boolean {
    return this.#hold === 'held' || this.#hold === 'paused'
  }

  /** To be created, again and again, until {@link learn} tells what stands at its number. */
  get wanted(): VoteRecord | undefined {
    return this.#wanted
  }

  /** A log that ends there lacks what the voter has acknowledged. */
  isBehind(durable: EntryId): boolean {
    return isBefore(durable, this.#end)
  }

  /** This record has stood at the place. False: that is no news. */
  learn(record: VoteRecord): boolean {
    if (record.number <= (this.#newest?.number ?? 0)) return false
    const { self, life } = this.#init
    const isOwn = record.holder === self && record.life === life
    this.#hold = isOwn ? 'held' : 'idle'
    this.#newest = record
    this.#wanted = undefined
    this.#reach(record.end)
    return true
  }

  /** The other holds the vote by this record, and this member cannot have freed it before. */
  isRival({ number, holder }: VoteRecord): boolean {
    const { self, other } = this.#init
    const own = this.#newest
    if (own?.holder !== self || holder !== other || number < own.number) return false
    return this.isHolding || number <= own.number + 1
  }

  /** Another record stands where the newest stood: the place has let somebody else in. */
  replaced(): void {
    if (this.isHolding) this.#hold = 'idle'
  }

  /** As the voter, whose log is what its holder has on the disk. */
  answer(message: Message, durable: EntryId): Message | undefined {
    if (!this.isHolding) return undefined
    const { type, term } = message
    const reply = { from: message.to, to: message.from, term }
    if (type === 'vote' || type === 'pre-vote') {
      return { ...reply, type: `${type}-response`, isGranted: true, commit: NO_ENTRY }
    }
    // Also while paused: nobody else can lead, and leases need not wait.
    if (type === 'heartbeat') return { ...reply, type: 'heartbeat-response', round: message.round }
    if (type !== 'append' && type !== 'snapshot') return undefined
    // Only an entry of this term shows that the disk has the log of this leader.
    if (this.#hold === 'paused' || durable.term !== term) return undefined
    this.#reach(durable)
    return { ...reply, type: 'append-response', index: durable.index }
  }

  tick(sight: Sight, now: MonotonicMs): void {
    switch (this.#hold) {
      case 'idle':
        return this.#takeIfDue(sight)
      case 'held':
        return this.#giveBackIfDue(sight, now)
      case 'paused':
        return this.#freeIfDue(sight, now)
      case 'taking':
      case 'freeing':
        return // it may land at any time: there is no way back
    }
  }

  #takeIfDue(sight: Sight): void {
    if (this.#newest === undefined || this.isBehind(sight.durable)) return
    const { holder } = this.#newest
    const isToBeHad = holder === undefined && sight.isAlone && sight.isFit
    // An earlier life may have sent `free`: only the next number tells. Nobody else can free it.
    if (isToBeHad || holder === this.#init.self) this.#want('taking', sight)
  }

  #giveBackIfDue(sight: Sight, now: MonotonicMs): void {
    const { self, other } = this.#init
    // At a place that fails the vote would be of use to neither.
    if (sight.isAlone || !sight.isPlaceWell) return
    // Who leads has all that was agreed on.
    if (sight.leader === other) return this.#want('freeing', sight)
    if (sight.leader !== self) return
    if (now - this.#goal.at > GIVE_BACK_MS) this.#goal = { index: this.#end.index, at: now }
    // Writes wait during a pause: none is made for one who is far behind.
    if (sight.match < this.#goal.index) return
    this.#hold = 'paused'
    this.#goal = { index: this.#end.index, at: now }
    this.#freeIfDue(sight, now)
  }

  #freeIfDue(sight: Sight, now: MonotonicMs): void {
    const mayGoOn = sight.leader === this.#init.self && !sight.isAlone
    const hasAll = sight.match >= this.#end.index
    // With it come all that earlier lives acknowledged, and a term in which the voter has voted.
    const hasThisTerm = sight.matchTerm === sight.term
    if (mayGoOn && hasAll && hasThisTerm) this.#want('freeing', sight)
    else if (!mayGoOn || now - this.#goal.at >= GIVE_BACK_MS) {
      this.#hold = 'held'
      this.#goal = { index: Infinity, at: now } // writes have their turn first
    }
  }

  #want(hold: 'taking' | 'freeing', { agreed, unixMs: at }: Sight): void {
    const { self, life } = this.#init
    const number = (this.#newest?.number ?? 0) + 1
    const holder = hold === 'taking' ? self : undefined
    if (hold === 'taking') this.#reach(agreed)
    this.#hold = hold
    this.#wanted = { number, holder, life, end: this.#end, at }
  }

  #reach(end: EntryId): void {
    if (isBefore(this.#end, end)) this.#end = end
  }
}

/** As Raft compares logs in an election. */
function isBefore(one: EntryId, other: EntryId): boolean {
  return one.term < other.term || (one.term === other.term && one.index < other.index)
}
