/** Who votes, how many must agree, and how that changes. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { ENTRY_BYTES_MAX, MEMBERS_MAX } from '../constants.ts'
import { bytes, decode, encode, NODE, struct, union, type Codec } from '../wire.ts'
import type { Change } from './entry.ts'
import { demand, isSigned, kind, signed, type Kind, type Signed } from './signed.ts'

/** The word of a node, signed with the key of its id, that it answers for a vote key. */
export type Seat = Signed<{ readonly voteKey: Uint8Array }>
export const SEAT_BODY: Kind<Seat['body']> = kind('seat', struct({ voteKey: bytes(32) }))
export const SEAT: Codec<Seat> = signed(SEAT_BODY)

/** Of a founder that is away. No signature holds for a key of zeros, so it needs no consent. */
export const vacantSeatOf = (node: NodeId): Seat => ({
  body: { voteKey: new Uint8Array(32) },
  signer: node,
  signature: new Uint8Array(64),
})
export const isVacant = ({ body }: Seat): boolean => body.voteKey.every((byte) => byte === 0)

/** f: how many of so many members may lie. */
export const liarsMaxOf = (count: number): number => Math.floor((count - 1) / 3)
/** q: two quorums share an honest member. 2f+1 does that only for 3f+1 members. */
export const quorumOf = (count: number): number => Math.floor((count + liarsMaxOf(count)) / 2) + 1

export const sortSeats = (seats: readonly Seat[]): Seat[] =>
  seats.toSorted((one, other) => (one.signer < other.signer ? -1 : 1))

export type MemberChange =
  /** A new member, or a new vote key of a member. */
  | { readonly type: 'seat'; readonly seat: Seat }
  | { readonly type: 'remove'; readonly node: NodeId }
  /** A member that lied or was contradicted works again, with the trust of a new one at least. */
  | { readonly type: 'pardon'; readonly node: NodeId }

const MEMBER_CHANGE = union<MemberChange>({
  seat: { seat: SEAT },
  remove: { node: NODE },
  pardon: { node: NODE },
})

/** All changes of members have this key, so that they are decided one at a time. */
export const MEMBERS_KEY = 'consensus/members'

/** What to give to `decide`. It holds from the height after its decision. */
export function encodeMemberChange(change: MemberChange): Change {
  return { key: MEMBERS_KEY, data: encode(MEMBER_CHANGE, change) }
}

/**
 * Nothing for a change of another key.
 *
 * @throws {MalformedError} `ERR_CONSENSUS_MALFORMED`; never for what `approve` is asked
 */
export function decodeMemberChange({ key, data }: Change): MemberChange | undefined {
  return key === MEMBERS_KEY ? decode(MEMBER_CHANGE, data, ENTRY_BYTES_MAX) : undefined
}

/** @throws {UnprovenError} the change is impossible */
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
  demand(others.length < seats.length, `${node} is no member`)
  if (change.type === 'pardon') return seats
  demand(others.length > 0, 'the last member cannot be removed')
  return others
}
