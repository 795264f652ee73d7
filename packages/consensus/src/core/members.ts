/** The voting members, the quorum size, and membership changes. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { checkFields } from '@mycelium/interface/arguments'
import { ENTRY_BYTES_MAX, MEMBERS_MAX } from '../constants.ts'
import { bytes, checked, decode, encode, NODE, struct, union, type Codec } from '../wire.ts'
import type { Change } from './entry.ts'
import { demand, isSigned, kind, signed, type Kind, type Signed } from './signed.ts'

/** A node's statement, signed with its identity key, that a vote key is its own. */
export type Seat = Signed<{ readonly voteKey: Uint8Array }>
export const SEAT_BODY: Kind<Seat['body']> = kind('seat', struct({ voteKey: bytes(32) }))
export const SEAT: Codec<Seat> = signed(SEAT_BODY)

/**
 * Returns the seat of an unreachable founder. No signature verifies under a key of zeros, so it
 * needs no consent.
 */
export const vacantSeatOf = (node: NodeId): Seat => ({
  body: { voteKey: new Uint8Array(32) },
  signer: node,
  signature: new Uint8Array(64),
})
export const isVacant = ({ body }: Seat): boolean => body.voteKey.every((byte) => byte === 0)

/** Returns f, the number of Byzantine members that this many members tolerate. */
export const faultsMaxOf = (count: number): number => Math.floor((count - 1) / 3)
/**
 * Returns the quorum size, such that two quorums share an honest member. 2f+1 ensures that only for
 * exactly 3f+1 members.
 */
export const quorumOf = (count: number): number => Math.floor((count + faultsMaxOf(count)) / 2) + 1

export const sortSeats = (seats: readonly Seat[]): Seat[] =>
  seats.toSorted((one, other) => (one.signer < other.signer ? -1 : 1))

/** A change to the members of a log. */
export type MemberChange =
  /** Adds a member, or replaces a member's vote key. */
  | { readonly type: 'seat'; readonly seat: Seat }
  | { readonly type: 'remove'; readonly node: NodeId }
  /** Lets a barred member work again, with at least the trust of a new member. */
  | { readonly type: 'pardon'; readonly node: NodeId }

const MEMBER_CHANGE = union<MemberChange>({
  seat: { seat: SEAT },
  remove: { node: NODE },
  pardon: { node: NODE },
})

/** The key of all membership changes, so that they are decided one at a time. */
export const MEMBERS_KEY = 'consensus/members'

/** Encodes a membership change for `decide`. It applies from the height after its decision. */
export function encodeMemberChange(change: MemberChange): Change {
  return { key: MEMBERS_KEY, data: encode(MEMBER_CHANGE, checked('change', MEMBER_CHANGE, change)) }
}

/**
 * Decodes a membership change, or returns undefined for a change with another key.
 *
 * @throws {MalformedError} `ERR_CONSENSUS_MALFORMED`; never for a change passed to `approve`
 */
export function decodeMemberChange(change: Change): MemberChange | undefined {
  checkFields('change', change, { key: 'string' })
  const { key, data } = change
  return key === MEMBERS_KEY ? decode(MEMBER_CHANGE, data, ENTRY_BYTES_MAX) : undefined
}

/**
 * Returns the seats after a change.
 * @throws {UnprovenError} the change is impossible
 */
export function seatsAfter(
  crypto: Crypto,
  seats: readonly Seat[],
  change: MemberChange,
): readonly Seat[] {
  const node = change.type === 'seat' ? change.seat.signer : change.node
  const others = seats.filter(({ signer }) => signer !== node)
  if (change.type === 'seat') {
    demand(others.length < MEMBERS_MAX, `a log has at most ${MEMBERS_MAX} members`)
    demand(isSigned(crypto, SEAT_BODY, change.seat), `${node} has not signed its seat`)
    return sortSeats([...others, change.seat])
  }
  demand(others.length < seats.length, `${node} is not a member`)
  if (change.type === 'pardon') return seats
  demand(others.length > 0, 'the last member cannot be removed')
  return others
}
