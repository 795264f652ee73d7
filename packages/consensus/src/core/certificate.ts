/** Votes, the header that they vote on, and the certificate that proves an entry is decided. */
import type { Crypto } from '@mycelium/identity/core'
import type { UnixMs } from '@mycelium/interface'
import { BATCH_ENTRIES_MAX, MEMBERS_MAX, VIEWS_MAX } from '../constants.ts'
import { bytes, encode, HASH, integer, list, oneOf, optional, struct } from '../wire.ts'
import type { Codec, Hash } from '../wire.ts'
import { ENTRY, type Entry } from './entry.ts'
import { quorumOf, type Seat } from './members.ts'
import { rootOf } from './merkle.ts'
import { demand, hashOf, isSigned, kind, signed, type Kind, type Signed } from './signed.ts'

/** A vote, which a member signs with its vote key. */
export interface Vote {
  readonly log: Hash
  readonly height: number
  readonly view: number
  readonly kind: 'notarize' | 'nullify' | 'finalize'
  /** The hash of a header. A nullify vote has none. */
  readonly value: Hash | undefined
}

export const VOTE: Kind<Vote> = kind(
  'vote',
  struct<Vote>({
    log: HASH,
    height: integer(1),
    view: integer(1, VIEWS_MAX),
    kind: oneOf('notarize', 'nullify', 'finalize'),
    value: optional(HASH),
  }),
)

/** The value that is decided at a height. */
export interface Header {
  readonly height: number
  /** The number of membership changes before this height. */
  readonly epoch: number
  /** The log's time. Either a quorum found it close to their clocks, or it has not advanced. */
  readonly time: UnixMs
  /** The value of the previous height. `state` is the hash of the state after that height. */
  readonly previous: Hash
  readonly state: Hash
  /** The Merkle root of the entries. */
  readonly entries: Hash
}

export const HEADER: Kind<Header> = kind(
  'value',
  struct<Header>({
    height: integer(1),
    epoch: integer(),
    time: integer(),
    previous: HASH,
    state: HASH,
    entries: HASH,
  }),
)

/** An entry with its Merkle path to a header. */
export interface Proven<Body> {
  readonly body: Body
  readonly header: Header
  readonly index: number
  readonly path: readonly Uint8Array[]
}

/** The proof of a decision: a quorum of FINALIZE votes of one view, and an entry of their value. */
export interface DecisionCertificate {
  readonly votes: readonly Signed<Vote>[]
  readonly entry: Proven<Entry>
}

export const DECISION_CERTIFICATE: Codec<DecisionCertificate> = struct<DecisionCertificate>({
  votes: list(signed(VOTE), MEMBERS_MAX),
  entry: struct<Proven<Entry>>({
    body: ENTRY,
    header: HEADER,
    index: integer(0, BATCH_ENTRIES_MAX - 1),
    path: list(bytes(32), Math.log2(BATCH_ENTRIES_MAX)),
  }),
})

/** The verified members of a log at every height. */
export interface Roster {
  readonly log: Hash
  /** The membership periods, the founders first. `from` is the first height at which each votes. */
  readonly epochs: readonly { readonly from: number; readonly seats: readonly Seat[] }[]
}

export const seatsAt = ({ epochs }: Roster, height: number): readonly Seat[] =>
  epochs.findLast(({ from }) => from <= height)?.seats ?? []

/** Returns whether a vote for this log is signed by a member at its height. */
export function isVoteOf(crypto: Crypto, roster: Roster, vote: Signed<Vote>): boolean {
  const seat = seatsAt(roster, vote.body.height).find(({ signer }) => signer === vote.signer)
  if (seat === undefined || vote.body.log !== roster.log) return false
  return isSigned(crypto, VOTE, vote, seat.body.voteKey)
}

/**
 * Verifies a decision certificate.
 * @returns the seats at its height
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function proveDecision(
  crypto: Crypto,
  roster: Roster,
  { votes, entry }: DecisionCertificate,
): readonly Seat[] {
  const { header, body, index, path } = entry
  const epoch = roster.epochs.findLastIndex(({ from }) => from <= header.height)
  demand(epoch === header.epoch, `the members of height ${header.height} are not known`)
  const seats = seatsAt(roster, header.height)
  const root = rootOf(crypto, crypto.sha256(encode(ENTRY, body)), index, path)
  demand(root === header.entries && index >> path.length === 0, 'the entry is not of that height')
  demand(new Set(votes.map(({ signer }) => signer)).size === votes.length, 'a member votes twice')
  demand(votes.length >= quorumOf(seats.length), 'the votes are no quorum')
  const value = hashOf(crypto, HEADER, header)
  for (const vote of votes) {
    const said = vote.body
    demand(said.kind === 'finalize' && said.value === value, 'a vote is for something else')
    demand(said.height === header.height, 'a vote is of another height')
    demand(said.view === votes[0]?.body.view, 'the votes are of several views')
    demand(isVoteOf(crypto, roster, vote), `${vote.signer} has not signed as a member of this log`)
  }
  return seats
}
