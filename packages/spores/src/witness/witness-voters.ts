/**
 * All witness voters of one replica: those that vote, and those that a leader offers. An offer
 * becomes a voter only after the other machine has read its first record, and each has read the
 * other's probe beside it. That proves that both share the same witness and can act for it.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { EntryId, Message, RaftId, RaftMember, RaftStatus, ThirdVoter } from '@mycelium/raft'
import { LEADER_HEAD_START_MS, WITNESS_SILENT_MS, WITNESSES_MAX } from '../constants.ts'
import { nodeOf, type WitnessPort } from '../core/membership/leader-membership.ts'
import { type PairSide, type PairStanding, standingOf } from '../core/witness/pair-standing.ts'
import {
  addressOf,
  isWitness,
  machinesOf,
  WITNESS_ID,
  witnessPartners,
  witnessId,
} from '../core/witness/witness-names.ts'
import {
  isAccepted,
  isCopied,
  isFailedOffer,
  needsReplacement,
  witnessesToTry,
} from '../core/witness/witness-offers.ts'
import { NoteBoard, type NoteBoardDeps } from './note-board.ts'
import type { Note } from './note-wire.ts'
import { randomName, WitnessVoter, type WitnessVoterDeps } from './witness-voter.ts'

/**
 * The timeout of a check. It also waits for the other machine, which may report a silent witness.
 */
const WITNESS_CHECK_MS_MAX = WITNESS_SILENT_MS + 500
/**
 * How long the leader of a pair, whose disk hangs, waits for the other machine to take the
 * witness's vote before it hands over. An older release takes it only from a silent machine.
 */
const HAND_OVER_PATIENCE_MS = 3_000
/** The longest that a stopping replica waits to release the vote. */
const LEAVE_MS_MAX = 2_000

export interface WitnessVotersDeps
  extends Omit<WitnessVoterDeps, 'taken' | 'accessed'>, NoteBoardDeps {
  readonly member: () => Pick<
    RaftMember<unknown>,
    'id' | 'state' | 'status' | 'campaign' | 'transferLeadership'
  >
}

/** A leader's search for a new witness voter. */
interface Search {
  readonly partner: RaftId
  readonly term: number
  readonly since: MonotonicMs
  /** The offers, by witness id. */
  offers: ReadonlyMap<string, WitnessVoter>
}

export class WitnessVoters implements ThirdVoter, WitnessPort {
  readonly #deps: WitnessVotersDeps
  readonly #init: { readonly electionMs: number }
  readonly #board: NoteBoard
  readonly #voters = new Map<RaftId, WitnessVoter>()
  readonly #ended = new AbortController()
  /** The callbacks to run after each tick. */
  readonly #waiting = new Set<() => void>()
  #search: Search | undefined
  /** The witness voters of the latest membership, each with the other machine. */
  #voting: { membership: RaftStatus['membership']; pairs: ReadonlyMap<RaftId, RaftId> } | undefined
  #cancelTick = (): void => {}

  constructor(deps: WitnessVotersDeps, init: { readonly electionMs: number }) {
    this.#deps = deps
    this.#init = init
    this.#board = new NoteBoard(deps)
  }

  /** Starts listening for notes. Call it once the Raft member is running. */
  start(): void {
    this.#board.listen((note) => this.#noted(note), this.#ended.signal)
  }

  /** Releases the vote before a stop, because a held vote would block the other machine. */
  async giveBack(): Promise<void> {
    await this.#until(({ vote, absence }) => vote.hold === 'idle' || absence.isAlone, LEAVE_MS_MAX)
  }

  /** Stops with the member, and tells the other machine so that it need not wait for a timeout. */
  end(): void {
    if (this.#ended.signal.aborted) return
    this.#ended.abort()
    this.#cancelTick()
    this.#post()
    this.#keepVoters(new Map())
    for (const recheck of this.#waiting) recheck()
  }

  // ---- for Raft

  has(id: RaftId): boolean {
    return isWitness(id)
  }

  step(message: Message, durable: EntryId): Message | undefined {
    return this.#voters.get(message.to)?.vote.answer(message, durable)
  }

  heard(from: RaftId): void {
    const { clock, member } = this.#deps
    for (const { pairing, absence } of this.#voters.values()) {
      // During a membership change, a third machine may lead.
      if (from === pairing.other || from === member().state.leader) absence.heard(clock.now())
    }
  }

  // ---- for probes

  /** Returns the other machines of this member's pairs. */
  partners(): readonly NodeId[] {
    return [...this.#voters.values()].map(({ pairing }) => nodeOf(pairing.other))
  }

  /** Takes in whether probes find a machine down, and acts without waiting for a regular tick. */
  probed(node: NodeId, isDown: boolean): void {
    const { clock } = this.#deps
    const voters = [...this.#voters.values()].filter(
      ({ pairing }) => nodeOf(pairing.other) === node,
    )
    for (const { absence } of voters) absence.probed(isDown, clock.now())
    if (!isDown || voters.length === 0) return
    this.#cancelTick()
    this.#cancelTick = clock.schedule(clock.now() + LEADER_HEAD_START_MS, () => this.tick())
    this.tick()
  }

  // ---- timers

  /** Advances all witness voters. It is called ten times a second. */
  tick(): void {
    if (this.#ended.signal.aborted) return
    const status = this.#deps.member().status()
    const { id, membership } = status
    if (membership !== this.#voting?.membership) {
      const all = [...membership.voters, ...membership.votersOutgoing, ...membership.learners]
      this.#board.address(machinesOf([...new Set(all)]).filter((one) => one !== id))
      this.#voting = { membership, pairs: witnessPartners(membership, id) }
    }
    const { pairs } = this.#voting
    const offered = this.#offered(status)
    this.#keepVoters(offered.length === 0 ? pairs : new Map([...offered, ...pairs]))
    for (const voter of this.#voters.values())
      voter.tick(status, this.#board.reportOf(voter.pairing))
    if (status.leader === id && status.transferee === undefined) this.#handOverIfStuck()
    this.#post()
    for (const recheck of this.#waiting) recheck()
  }

  /**
   * Hands over if the disk hangs. The other machine takes the witness's vote first, so leases are
   * renewed here for as long as the witness needs.
   */
  #handOverIfStuck(): void {
    for (const { hungMs, pairing } of this.#voters.values()) {
      if (hungMs === undefined || !this.standing()?.mayDie.includes(nodeOf(pairing.self))) continue
      const isDue =
        this.#board.reportOf(pairing)?.vote === 'mine' || hungMs >= HAND_OVER_PATIENCE_MS
      if (isDue) this.#deps.member().transferLeadership(pairing.other)
    }
  }

  /**
   * Returns the witness voters that this member offers or is offered, each with the other machine.
   */
  #offered({ id, leader, term, membership }: RaftStatus): readonly (readonly [RaftId, RaftId])[] {
    const own = [...(this.#search?.offers.values() ?? [])].map(({ pairing }) => pairing)
    const isFound = own.some(({ third }) => membership.voters.includes(third))
    if (isFound || leader !== id || term !== this.#search?.term) this.#search = undefined
    if (this.#search !== undefined) return own.map(({ third, other }) => [third, other])
    const note = this.#board.of(leader)
    if (note === undefined) return []
    const offered = note.reports.filter(({ third, other }) => other === id && isWitness(third))
    return offered.slice(-WITNESSES_MAX).map(({ third }) => [third, note.from])
  }

  #keepVoters(wanted: ReadonlyMap<RaftId, RaftId>): void {
    for (const [third, voter] of this.#voters) {
      if (wanted.get(third) === voter.pairing.other) continue
      voter.end()
      this.#voters.delete(third)
    }
    for (const [third, other] of wanted)
      if (!this.#voters.has(third)) this.#addVoter({ third, other })
  }

  #addVoter(of: { readonly third: RaftId; readonly other: RaftId }): WitnessVoter {
    const member = this.#deps.member()
    const taken = (): void => {
      if (member.state.leader === undefined || this.#voters.get(of.third)?.absence.isAlone) {
        member.campaign()
      }
    }
    const deps = { ...this.#deps, taken, accessed: () => this.tick() }
    const voter = new WitnessVoter(deps, { ...of, self: member.id }, this.#init)
    this.#voters.set(of.third, voter)
    return voter
  }

  #noted({ from, isLeaving, reports }: Note): void {
    for (const [third, voter] of this.#voters) {
      if (voter.pairing.other !== from) continue
      const report = reports.find((one) => one.third === third)
      if (report !== undefined) voter.noted(report)
      if (isLeaving) voter.absence.left(this.#deps.clock.now())
    }
    this.tick()
  }

  #post(): void {
    this.#board.post({
      from: this.#deps.member().id,
      isLeaving: this.#ended.signal.aborted,
      places: this.#witnessIds(),
      reports: [...this.#voters.values()].map((voter) => voter.report()),
    })
  }

  #witnessIds(): readonly string[] {
    const ids = this.#deps.places().flatMap(({ id, isRemoved }) => (isRemoved ? [] : id))
    return ids.filter((id) => WITNESS_ID.test(id)).slice(0, WITNESSES_MAX)
  }

  /** Waits until `isDone` holds for all voters, or for at most `ms`. */
  async #until(isDone: (voter: WitnessVoter) => boolean, ms: number): Promise<void> {
    const { clock } = this.#deps
    const { promise, resolve } = Promise.withResolvers<void>()
    const recheck = (): void => {
      if ([...this.#voters.values()].every(isDone)) resolve()
    }
    const cancel = clock.schedule(clock.now() + ms, resolve)
    this.#waiting.add(recheck)
    recheck()
    await promise
    this.#waiting.delete(recheck)
    cancel()
  }

  // ---- for membership planning

  isListed(third: RaftId): boolean {
    const voter = this.#voters.get(third)
    if (voter && isCopied([voter.report(), this.#board.reportOf(voter.pairing)])) return false
    const theirs = this.#board.of(voter?.pairing.other)?.places ?? []
    return [...this.#witnessIds(), ...theirs].includes(addressOf(third).place)
  }

  offer(partner: RaftId | undefined): RaftId | undefined {
    if (partner === undefined || !this.#needsWitness(partner)) {
      this.#search = undefined
      return undefined
    }
    const { clock, member } = this.#deps
    if (this.#search?.partner !== partner) {
      this.#search = { partner, term: member().state.term, since: clock.now(), offers: new Map() }
    }
    const search = this.#search
    const theirs = this.#board.of(partner)?.places ?? []
    const searchedMs = clock.now() - search.since
    const places = witnessesToTry({ own: this.#witnessIds(), theirs, searchedMs })
    search.offers = new Map(places.map((place) => [place, this.#offerAt(place, search)]))
    const accepted = [...search.offers.values()].find(
      (voter) => isAccepted(voter.report()) && isAccepted(this.#board.reportOf(voter.pairing)),
    )
    return accepted?.pairing.third
  }

  #needsWitness(partner: RaftId): boolean {
    const own = this.#witnessIds()
    if (!this.#board.of(partner)?.places.some((place) => own.includes(place))) return false
    const { voters } = this.#deps.member().status().membership
    const third = voters.find(isWitness)
    if (third === undefined || !voters.includes(partner)) return true
    const ours = this.#voters.get(third)?.report()
    const theirs = this.#board.reportOf({ third, other: partner })
    return ours !== undefined && theirs !== undefined && needsReplacement([ours, theirs])
  }

  #offerAt(place: string, { offers, partner }: Search): WitnessVoter {
    const known = offers.get(place)
    if (known !== undefined && !isFailedOffer(known.report())) return known
    const third = witnessId({ place, name: randomName(this.#deps.random) })
    const voter = this.#addVoter({ third, other: partner })
    voter.found()
    return voter
  }

  // ---- for the status

  /** Has both machines test the witness now. Resolves when `standing` reflects the result. */
  async check(): Promise<void> {
    for (const voter of this.#voters.values()) voter.check()
    this.tick()
    await this.#until(({ poller, probes, absence, pairing }) => {
      const isAway = absence.isAlone || this.#board.reportOf(pairing) === undefined
      return poller.isAtRest && (isAway || probes.isAnswered)
    }, WITNESS_CHECK_MS_MAX)
  }

  /**
   * Returns the pair's fault tolerance, or `undefined` if no witness voter exists or is expected.
   */
  standing(): PairStanding | undefined {
    const { id: self, membership } = this.#deps.member().status()
    const third = membership.voters.find(isWitness)
    const all =
      third === undefined ? [...membership.voters, ...membership.learners] : membership.voters
    const [one, other, ...more] = machinesOf(all).sort((a, b) => +(b === self) - +(a === self))
    if (one === undefined || other === undefined || more.length > 0) return undefined
    if (third === undefined) return one === self ? this.#standingBefore(other) : undefined
    const sideOf = (id: RaftId): PairSide => ({
      node: nodeOf(id),
      report:
        id === self
          ? this.#voters.get(third)?.report()
          : this.#board.reportOf({ third, other: id }),
    })
    const { place: id } = addressOf(third)
    const place = this.#deps.places().find((named) => named.id === id) ?? { id }
    return standingOf([sideOf(one), sideOf(other)], place)
  }

  /** Explains why two replicas have no witness voter yet. */
  #standingBefore(other: RaftId): PairStanding | undefined {
    const own = this.#witnessIds()
    if (own.length === 0) return undefined
    if (!this.#board.of(other)?.places.some((place) => own.includes(place))) {
      return { mayDie: [], limit: { why: 'unable', node: nodeOf(other) } }
    }
    const [voter] = this.#voters.values()
    if (voter === undefined) return undefined
    const [ours, theirs] = [voter.report(), this.#board.reportOf(voter.pairing)].map((report) =>
      report?.trouble?.why === 'forming' ? undefined : report?.trouble,
    )
    const trouble = ours ?? theirs ?? { why: 'forming' }
    return { mayDie: [], limit: { ...trouble, node: nodeOf(ours ? voter.pairing.self : other) } }
  }
}
