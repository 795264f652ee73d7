/**
 * The witness's vote, as one run of one of the two machines sees it. The witness voter is a list of
 * numbered records in the witness's storage. Each is created once, and is either `free` or held by
 * a member. The creator of the newest record, if that is held, responds on the voter's behalf, and
 * so is a majority alone. While the newest is free nobody does, so everything committed is on both
 * disks and either machine may continue.
 *
 * ```text
 * idle -> taking -> held <-> paused -> freeing -> idle
 * ```
 *
 * Time decides only when a step is attempted, never who has the vote. ADR 0026 has the rules.
 */
import type { MonotonicMs, UnixMs } from '@mycelium/interface'
import type { EntryId, LogIndex, Message, RaftId, Term } from '@mycelium/raft/core'

/** The longest that writes wait for the other machine while the vote is being released. */
export const GIVE_BACK_MS = 1_000

export interface VoteRecord {
  /** The record's position in the list, starting at 1. */
  readonly number: number
  /** The member that holds the vote, or `undefined` if it is free. */
  readonly holder: RaftId | undefined
  /** A random id of the writer's run, which changes at each restart. */
  readonly life: string
  /** The log is committed, or acknowledged by the witness voter, at least up to here. */
  readonly end: EntryId
  /** When it was written, by the writer's clock. It is only for display. */
  readonly at: UnixMs
}

/** This machine's state in taking and releasing the vote. */
export type Hold = 'idle' | 'taking' | 'held' | 'paused' | 'freeing'

/** The member's current observations, which are the input of each tick. */
export interface Observation {
  readonly leader: RaftId | undefined
  readonly term: Term
  /** The last entry that is synced to the local disk. */
  readonly durable: EntryId
  /** The last durable entry that is known to be committed. */
  readonly agreed: EntryId
  /** At the leader, the last index that the other machine has acknowledged. */
  readonly match: LogIndex
  /** The term of the entry at `match`, or `undefined` if it is unknown. */
  readonly matchTerm: Term | undefined
  /** True if the other machine has been silent or stuck for too long. */
  readonly isAlone: boolean
  /** True if nothing on this machine forbids taking a free vote. */
  readonly isFit: boolean
  /** True if this machine's disk completes no write. */
  readonly isDiskHung: boolean
  /** True if the witness has no known problem. */
  readonly isWitnessHealthy: boolean
  readonly unixMs: UnixMs
}

export interface LentVoteInit {
  readonly self: RaftId
  readonly other: RaftId
  readonly life: string
}

export const NO_ENTRY: EntryId = { term: 0, index: 0 }

export class WitnessVote {
  readonly #init: LentVoteInit
  #hold: Hold = 'idle'
  #newest: VoteRecord | undefined
  #wanted: VoteRecord | undefined
  /** The end of the witness voter's log, as far as this machine knows. */
  #end: EntryId = NO_ENTRY
  /** True if this run took a free vote, and has not voted or acknowledged more with it. */
  #isUnused = false
  /**
   * While held, the index at which the other counts as nearly caught up. While paused, `at` is the
   * start of the pause.
   */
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

  /**
   * The record to create. The caller retries until {@link learn} reports the record at its number.
   */
  get wanted(): VoteRecord | undefined {
    return this.#wanted
  }

  /** Returns whether a log that ends at `durable` lacks entries that the voter has acknowledged. */
  isBehind(durable: EntryId): boolean {
    return isBefore(durable, this.#end)
  }

  /** Takes in a record that was seen at the witness. Returns false if it is not newer. */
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

  /** Returns whether this record gives the other machine a vote that this one cannot have freed. */
  isRival({ number, holder }: VoteRecord): boolean {
    const { self, other } = this.#init
    const own = this.#newest
    if (own?.holder !== self || holder !== other || number < own.number) return false
    return this.isHolding || number <= own.number + 1
  }

  /** Gives up the vote because the witness let another record replace the newest one. */
  replaced(): void {
    if (this.isHolding) this.#hold = 'idle'
  }

  /**
   * Responds to a Raft message on behalf of the witness voter, whose log is its holder's durable
   * log.
   */
  answer(message: Message, durable: EntryId): Message | undefined {
    if (!this.isHolding) return undefined
    const { type, term } = message
    const reply = { from: message.to, to: message.from, term }
    if (type === 'vote' || type === 'pre-vote') {
      if (type === 'vote') this.#isUnused = false
      return { ...reply, type: `${type}-response`, isGranted: true, commit: NO_ENTRY }
    }
    // Respond even while paused: no other node can lead, and leases need not wait.
    if (type === 'heartbeat') return { ...reply, type: 'heartbeat-response', round: message.round }
    if (type !== 'append' && type !== 'snapshot') return undefined
    // Only an entry of this term proves that the disk has this leader's log.
    if (this.#hold === 'paused' || durable.term !== term) return undefined
    if (isBefore(this.#end, durable)) this.#isUnused = false
    this.#reach(durable)
    return { ...reply, type: 'append-response', index: durable.index }
  }

  tick(sight: Observation, now: MonotonicMs): void {
    switch (this.#hold) {
      case 'idle':
        return this.#takeIfDue(sight)
      case 'held':
        return this.#giveBackIfDue(sight, now)
      case 'paused':
        return this.#freeIfDue(sight, now)
      case 'taking':
      case 'freeing':
        return // the record may land at any time, so there is no way back
    }
  }

  #takeIfDue(sight: Observation): void {
    if (this.#newest === undefined || this.isBehind(sight.durable)) return
    const { holder } = this.#newest
    const isToBeHad = holder === undefined && sight.isAlone && sight.isFit
    this.#isUnused = holder === undefined
    // An earlier run may have sent `free`; only the next record shows. No other node can free it.
    if (isToBeHad || holder === this.#init.self) this.#want('taking', sight)
  }

  #giveBackIfDue(sight: Observation, now: MonotonicMs): void {
    const { self, other } = this.#init
    // At a failing witness, a free vote would help neither machine.
    if (sight.isAlone || !sight.isWitnessHealthy) return
    // A leader has everything that was committed.
    if (sight.leader === other) return this.#want('freeing', sight)
    // This machine cannot win an election, and the witness voter is as it was while free.
    const isInTheWay = sight.leader === undefined && sight.isDiskHung && this.#isUnused
    if (isInTheWay) return this.#want('freeing', sight)
    if (sight.leader !== self) return
    if (now - this.#goal.at > GIVE_BACK_MS) this.#goal = { index: this.#end.index, at: now }
    // Writes wait during a pause, so do not pause for a machine that is far behind.
    if (sight.match < this.#goal.index) return
    this.#hold = 'paused'
    this.#goal = { index: this.#end.index, at: now }
    this.#freeIfDue(sight, now)
  }

  #freeIfDue(sight: Observation, now: MonotonicMs): void {
    const mayGoOn = sight.leader === this.#init.self && !sight.isAlone
    const hasAll = sight.match >= this.#end.index
    // That implies all that earlier runs acknowledged, and a term in which the voter has voted.
    const hasThisTerm = sight.matchTerm === sight.term
    if (mayGoOn && hasAll && hasThisTerm) this.#want('freeing', sight)
    else if (!mayGoOn || now - this.#goal.at >= GIVE_BACK_MS) {
      this.#hold = 'held'
      this.#goal = { index: Infinity, at: now } // let writes proceed before the next attempt
    }
  }

  #want(hold: 'taking' | 'freeing', { agreed, unixMs: at }: Observation): void {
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

/** Compares log positions as Raft does in an election. */
function isBefore(one: EntryId, other: EntryId): boolean {
  return one.term < other.term || (one.term === other.term && one.index < other.index)
}
