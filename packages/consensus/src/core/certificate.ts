/** Votes, the value that they name, and the proof that an entry is decided. */
import type { Crypto } from '@mycelium/identity/core'
import type { UnixMs } from '@mycelium/interface'
import { BATCH_ENTRIES_MAX, MEMBERS_MAX, VIEWS_MAX } from '../constants.ts'
import { bytes, encode, HASH, integer, list, oneOf, optional, struct } from '../wire.ts'
import type { Codec, Hash } from '../wire.ts'
import { ENTRY, type Entry } from './entry.ts'
import { quorumOf, type Seat } from './members.ts'
import { rootOf } from './merkle.ts'
import { demand, hashOf, isSigned, kind, signed, type Kind, type Signed } from './signed.ts'

/** Signed with the vote key of a member. */
export interface Vote {
  readonly log: Hash
  readonly height: number
  readonly view: number
  readonly kind: 'notarize' | 'nullify' | 'finalize'
  /** The hash of a header; none to nullify. */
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

/** What is decided at a height. */
export interface Header {
  readonly height: number
  /** Changes of members before this height. */
  readonly epoch: number
  /** The time of the log: a quorum found it near their clocks, or it stands still. */
  readonly time: UnixMs
  /** The value of the height before, and the hash of the state after that. */
  readonly previous: Hash
  readonly state: Hash
  /** The root of the tree of the entries. */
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

/** With its path to a header. */
export interface Proven<Body> {
  readonly body: Body
  readonly header: Header
  readonly index: number
  readonly path: readonly Uint8Array[]
}

/** A quorum of FINALIZE votes of one view, and an entry of the value that they name. */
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

/** The members of a log at all its heights, checked. */
export interface Roster {
  readonly log: Hash
  /** The founders first. `from`: the first height at which these vote. */
  readonly epochs: readonly { readonly from: number; readonly seats: readonly Seat[] }[]
}

export const seatsAt = ({ epochs }: Roster, height: number): readonly Seat[] =>
  epochs.findLast(({ from }) => from <= height)?.seats ?? []

/** Whether a member of its height has signed a vote for this log. */
export function isVoteOf(crypto: Crypto, roster: Roster, vote: Signed<Vote>): boolean {
  const seat = seatsAt(roster, vote.body.height).find(({ signer }) => signer === vote.signer)
  if (seat === undefined || vote.body.log !== roster.log) return false
  return isSigned(crypto, VOTE, vote, seat.body.voteKey)
}

/**
 * @returns the members of its height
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
