/** Reads decided heights from the store. */
import type { Crypto } from '@mycelium/identity'
import type { Decision, Proposal, TrustPoint } from './consensus-types.ts'
import { BATCH_BYTES_MAX, CATCH_UP_HEIGHTS_MAX } from './constants.ts'
import {
  certificateOf,
  openBlock,
  votesOf,
  type Block,
  type Decided,
  type Quorum,
} from './core/batch.ts'
import { seatsAt, type DecisionCertificate, type Roster, type Vote } from './core/certificate.ts'
import type { ChangeEntry } from './core/entry.ts'
import { decodeEvidence } from './core/evidence.ts'
import { decisionIn, decodeNote, type Message } from './core/messages.ts'
import type { Signed } from './core/signed.ts'
import type { Point } from './core/trust-book.ts'
import { VoteFolderError } from './errors.ts'
import type { VoteStore } from './vote-store.ts'
import type { Hash } from './wire.ts'

/** Builds a proposal with a copy of the data, so a caller cannot modify the log's. */
export function proposalOf(id: Hash, entry: ChangeEntry): Proposal {
  const { key, data, proposer, after, expiresAt } = entry
  return { id, key, data: data.slice(), proposer, after: BigInt(after), expiresAt }
}

export function decisionOf(
  id: Hash,
  entry: ChangeEntry,
  certificate: DecisionCertificate,
): Decision {
  const { height, time } = certificate.entry.header
  return Object.assign(proposalOf(id, entry), {
    height: BigInt(height),
    decidedAt: time,
    certificate,
  })
}

export class History {
  readonly #crypto: Crypto
  readonly #votes: VoteStore
  readonly #roster: () => Roster

  constructor(crypto: Crypto, votes: VoteStore, roster: () => Roster) {
    this.#crypto = crypto
    this.#votes = votes
    this.#roster = roster
  }

  async decisionsAt(height: number): Promise<Decision[]> {
    const decided = await this.#decidedAt(height)
    return decided.batch.leaves.flatMap(({ id, entry }, index) =>
      entry.type === 'change' ? decisionOf(id, entry, certificateOf(decided, index)) : [],
    )
  }

  async votesAt(height: number): Promise<Signed<Vote>[]> {
    const seats = seatsAt(this.#roster(), height)
    const notes = (await this.#votes.read(height)).map(decodeNote)
    return notes.flatMap((note) => (note.type === 'quorum' ? votesOf(note.quorum, seats) : []))
  }

  async explain({ cause, trust, height, time, index }: Point): Promise<TrustPoint> {
    const certificate =
      index === undefined ? undefined : certificateOf(await this.#decidedAt(height), index)
    const entry = certificate?.entry.body
    const evidence = entry?.type === 'evidence' ? decodeEvidence(entry.data) : undefined
    return { cause, trust, height: BigInt(height), at: time, certificate, evidence }
  }

  /** Builds a catch-up response with as many of these heights as fit in a message. */
  async answer({
    first,
    last,
  }: {
    readonly first: number
    readonly last: number
  }): Promise<Message> {
    const heights: (readonly [Quorum, Block])[] = []
    const count = Math.min(last - first + 1, CATCH_UP_HEIGHTS_MAX)
    for (let bytes = 0; heights.length < count && bytes < BATCH_BYTES_MAX;) {
      const { decision, sizeBytes } = await this.#read(first + heights.length)
      heights.push(decision)
      bytes += sizeBytes
    }
    return { type: 'decided', heights }
  }

  async #decidedAt(height: number): Promise<Decided> {
    const [quorum, block] = (await this.#read(height)).decision
    return {
      batch: openBlock(this.#crypto, block),
      votes: votesOf(quorum, seatsAt(this.#roster(), height)),
    }
  }

  async #read(height: number): Promise<{ decision: readonly [Quorum, Block]; sizeBytes: number }> {
    const records = await this.#votes.read(height)
    const decision = decisionIn(records.map(decodeNote))
    if (decision === undefined) throw new VoteFolderError(`the store has lost height ${height}`)
    return { decision, sizeBytes: records.reduce((sum, { length }) => sum + length, 0) }
  }
}
