/**
 * One member's runtime for one witness voter. It connects the pure voting rules to the witness's
 * I/O.
 */
import type { Clock, Logger, Random } from '@mycelium/interface'
import type { LogStorage, RaftStatus } from '@mycelium/raft'
import { durableEnd } from '@mycelium/raft/core'
import { OFFER_PATIENCE_MS } from '../constants.ts'
import { Absence } from '../core/witness/absence.ts'
import { nodeOf } from '../core/membership/leader-membership.ts'
import { WitnessVote, NO_ENTRY } from '../core/witness/witness-vote.ts'
import type { VoterReport, Trouble } from '../core/witness/pair-standing.ts'
import { WitnessPoller, type Access } from '../core/witness/witness-poller.ts'
import { WitnessProbes } from '../core/witness/witness-probes.ts'
import { type WitnessCall, SlowestCall } from '../core/witness/slowest-call.ts'
import { SporesRecordError } from '../errors.ts'
import type { ThirdDeps } from './witness-types.ts'
import type { Marks } from './marks.ts'
import { type FolderReading, RecordFolder } from './record-folder.ts'
import { type Pairing, readVote, type RecordBytes, type StoredRecord } from './record-wire.ts'

export interface WitnessVoterDeps extends ThirdDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly marks: Marks
  /** The durable part of the member's log. */
  readonly storage: LogStorage
  /** Called when this member has taken the vote. */
  taken(): void
  /** Called when an access to the witness has finished. The caller must then call `tick`. */
  accessed(): void
}

const NAME_BYTES = 12

/** Returns a random name for a witness voter or a run. */
export function randomName(random: Random): string {
  return Buffer.from(random.bytes(NAME_BYTES)).toString('hex')
}

/** How long a new voter's first record may stay invisible. The next witness is tried later. */
const FOUNDING_MS = OFFER_PATIENCE_MS / 2

/** A witness voter, as one member runs it. It takes the vote only once it is in the membership. */
export class WitnessVoter {
  readonly pairing: Pairing
  readonly vote: WitnessVote
  readonly absence: Absence
  readonly poller: WitnessPoller
  readonly probes: WitnessProbes = new WitnessProbes()
  readonly #deps: WitnessVoterDeps
  readonly #folder: RecordFolder
  readonly #slowest = new SlowestCall()
  readonly #ended = new AbortController()
  #newest: StoredRecord | undefined
  #isFounder = false
  /** When it first learned of a record. */
  #foundedAt: number | undefined
  #isSettled = false
  #isSplit = false
  /** Since when this member's disk counts as hung, if it does. */
  #hungAt: number | undefined
  #logged: Trouble['why'] | undefined = 'forming'
  /**
   * The last time of trouble. Earlier calls may have waited for a process, a connection or an
   * outage, so their latency is ignored.
   */
  #troubledAt = Infinity

  constructor(deps: WitnessVoterDeps, pairing: Pairing, init: { readonly electionMs: number }) {
    const { clock, random, marks } = deps
    this.#deps = deps
    this.pairing = pairing
    this.vote = new WitnessVote({ ...pairing, life: randomName(random) })
    this.absence = new Absence(init, clock.now())
    this.poller = new WitnessPoller(clock.now())
    const answered = (call: WitnessCall): void => {
      if (call.askedAt >= this.#troubledAt) this.#slowest.answered(call, clock.now())
    }
    this.#folder = new RecordFolder({ ...deps, signal: this.#ended.signal, answered }, pairing)
    this.told(marks.get(pairing.third))
  }

  /** Creates the first record of a new witness voter. Call it before the first tick. */
  found(): void {
    const at = this.#unixMs
    this.#isFounder = true
    this.#folder.found({ number: 1, holder: undefined, life: '', end: NO_ENTRY, at })
  }

  /** Stops using the witness voter, and leaves its records as they are. */
  end(): void {
    this.#ended.abort(new Error('the witness voter is no longer in use'))
  }

  /** Asks both machines to probe now. */
  check(): void {
    this.poller.ask('probe')
    this.probes.ask(this.#unixMs)
  }

  /** Takes in the other machine's report. */
  noted({ newest, probes, trouble }: VoterReport): void {
    if (trouble?.why === 'split') this.#split()
    this.told(newest)
    const access = this.probes.told(probes)
    if (access !== undefined) this.poller.ask(access)
  }

  /** Takes in a record that the other machine, or an earlier run, saw at the witness. */
  told(record: RecordBytes | undefined): void {
    if (record === undefined || record.number < (this.#newest?.number ?? 0)) return
    if (this.#newest && Buffer.compare(record.bytes, this.#newest.bytes) === 0) return
    try {
      this.#learn(readVote(this.#deps, this.pairing, record))
    } catch (error) {
      if (!(error instanceof SporesRecordError)) throw error
      this.#deps.logger.log('debug', 'invalid witness record', { error: error.message })
    }
  }

  /** How long this member's disk has counted as hung, or `undefined` if it works. */
  get hungMs(): number | undefined {
    return this.#hungAt === undefined ? undefined : this.#deps.clock.now() - this.#hungAt
  }

  /** @param theirs - the other machine's report, if it is recent */
  tick(status: RaftStatus, theirs: VoterReport | undefined): void {
    const { leader, term, commit, progress, membership, isDiskHung = false } = status
    const { clock, storage } = this.#deps
    const { third, self, other } = this.pairing
    const { voters, votersOutgoing } = membership
    const now = clock.now()
    const durable = durableEnd(storage)
    const match = progress.get(other)?.match ?? 0
    this.#isSettled = voters.includes(third) && votersOutgoing.length === 0
    this.#slowest.tick(now)
    this.#hungAt = isDiskHung ? (this.#hungAt ?? now) : undefined
    const isRevoked = (id: string): boolean => this.#deps.isRevoked?.(nodeOf(id)) === true
    this.absence.reported(theirs?.trouble?.why === 'disk-stuck' || isRevoked(other))
    this.absence.tick(leader === self ? { match, durable: durable.index } : undefined, now)
    const { isAlone } = this.absence
    // A machine that hears nobody may itself be cut off.
    if (isAlone || this.poller.hasFailed) this.#troubledAt = now
    if (!this.#isSplit && (voters.includes(third) || votersOutgoing.includes(third))) {
      const isWitnessHealthy = this.poller.trouble(now) === undefined
      const index = Math.min(commit, durable.index)
      const agreed = { index, term: storage.term(index) ?? 0 }
      // A leader stored its log before its election, so what is not stored yet is of its own term.
      const matchTerm = match > durable.index ? term : storage.term(match)
      const log = { durable, agreed, match, matchTerm }
      // With separate copies each machine would win, and with a hung disk this one would only block
      // the other.
      const isWilling = this.#deps.leavesVoteFree?.() !== true && !isRevoked(self)
      const isFit = !this.probes.isApart && !isDiskHung && isWilling
      const pair = { isAlone, isFit, isDiskHung, isWitnessHealthy }
      this.vote.tick({ leader, term, ...log, ...pair, unixMs: this.#unixMs }, now)
    }
    const isWaiting = isAlone && this.#newest?.holder === other
    const access = this.poller.next({ wanted: this.vote.wanted?.number, isWaiting }, now)
    if (access !== undefined) void this.#access(access)
  }

  report(): VoterReport {
    const { third, other } = this.pairing
    const now = this.#deps.clock.now()
    const vote = this.#voteState()
    const trouble = this.#ownTrouble(vote) ?? this.poller.trouble(now)
    return {
      third,
      other,
      vote,
      isSettled: this.#isSettled,
      isAlone: this.absence.isAlone,
      ...(this.#newest && { newest: this.#newest }),
      ...(trouble && { trouble }),
      troubleMs: this.poller.troubleMs(now),
      slowestMs: this.#slowest.ms,
      probes: this.probes.own,
    }
  }

  /** Returns the problems that no single access reveals. */
  #ownTrouble(vote: VoterReport['vote']): Trouble | undefined {
    if (this.#isSplit) return { why: 'split' }
    if (this.probes.isApart) return { why: 'place-apart' }
    if (this.#hungAt !== undefined) return { why: 'disk-stuck' }
    const isBehind = vote !== 'theirs' && this.vote.isBehind(durableEnd(this.#deps.storage))
    return isBehind ? { why: 'behind' } : undefined
  }

  #voteState(): VoterReport['vote'] {
    const holder = this.#newest?.holder
    if (this.vote.isHolding) return 'mine'
    if (this.vote.wanted !== undefined || holder === this.pairing.self) return 'moving'
    return holder === undefined ? 'free' : 'theirs'
  }

  get #unixMs(): number {
    return Math.max(0, Math.floor(this.#deps.clock.unixMs()))
  }

  async #access(access: Access): Promise<void> {
    const { clock } = this.#deps
    const { asked } = this.probes.theirs
    // The first record of a new voter may be slow to be created, and then to be visible here.
    const isLate = clock.now() >= (this.#foundedAt ?? Infinity) + FOUNDING_MS
    const isEarly = !this.#isFounder && !this.#isSettled && !isLate
    const { newest, trouble: found, isReplaced } = await this.#find(access)
    if (this.#ended.signal.aborted) return
    const trouble: Trouble | undefined =
      isEarly && found?.why === 'place-empty' ? { why: 'forming' } : found
    if (isReplaced) this.vote.replaced()
    if (newest !== undefined) this.#learn(newest)
    if (access.type !== 'poll') this.probes.did({ answered: asked })
    this.poller.ended(access, trouble, clock.now())
    this.#logChange(trouble)
    this.#deps.accessed()
  }

  #logChange(trouble: Trouble | undefined): void {
    const { logger } = this.#deps
    if (trouble?.why === this.#logged) return
    this.#logged = trouble?.why
    const fields = { third: this.pairing.third, ...trouble }
    if (trouble === undefined) logger.log('info', 'the witness works', fields)
    else logger.log('warn', 'the witness is failing', fields)
  }

  async #find({ type }: Access): Promise<FolderReading> {
    const [known, { wanted }] = [this.#newest, this.vote]
    if (known !== undefined && wanted !== undefined) return await this.#folder.append(known, wanted)
    const found = await this.#poll(known)
    const isHeld = known !== undefined && known === this.#newest && this.vote.isHolding
    if (isHeld && found.trouble?.why === 'place-lost' && !found.isReplaced) {
      return await this.#folder.repair(known)
    }
    if (type === 'poll' || found.trouble !== undefined) return found
    const written = this.probes.nextStamp(this.#unixMs)
    const probed = await this.#folder.probe(written)
    if (probed.trouble === undefined) this.probes.did({ written })
    return { ...found, ...probed }
  }

  async #poll(known: StoredRecord | undefined): Promise<FolderReading> {
    const { expected } = this.probes
    if (expected === undefined || this.probes.isApart) return await this.#folder.poll(known)
    const [read, found] = await Promise.all([this.#folder.readProbe(), this.#folder.poll(known)])
    if (read.stamp !== undefined && found.trouble === undefined) {
      this.probes.compare({ expected, found: read.stamp }, this.#unixMs)
      const { third } = this.pairing
      if (this.probes.isApart)
        this.#deps.logger.log('error', 'the witness is not shared', { third })
    }
    return { ...read, ...found }
  }

  /** Handles a split brain: stops acting for this voter, and keeps the record that proves it. */
  #split(): void {
    if (this.#isSplit) return
    this.#isSplit = true
    this.vote.replaced()
    const { third } = this.pairing
    this.#deps.logger.log('error', 'both machines have held the witness vote', { third })
  }

  #learn(record: StoredRecord): void {
    if (this.vote.isRival(record)) this.#split()
    if (this.#isSplit || !this.vote.learn(record)) return
    const { marks, logger } = this.#deps
    const { third } = this.pairing
    const { number, holder } = record
    this.#newest = record
    this.#foundedAt ??= this.#deps.clock.now()
    if (number > (marks.get(third)?.number ?? 1)) marks.set(third, record)
    logger.log('info', 'the witness vote changed', { third, number, holder: holder ?? 'nobody' })
    if (this.vote.isHolding) this.#deps.taken()
  }
}
