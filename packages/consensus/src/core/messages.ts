/**
 * The messages between members, and the records that they persist. Unknown messages are ignored.
 */
import {
  CATCH_UP_HEIGHTS_MAX,
  CONSENSUS_MESSAGE_BYTES,
  APPROVALS_BYTES_MAX,
  TURN_CHANGES_MAX,
  VIEWS_MAX,
} from '../constants.ts'
import { decode, encode, HASH, integer, list, pair, struct, union, type Hash } from '../wire.ts'
import { BLOCK, ENTRIES, QUORUM, type Block, type Quorum } from './batch.ts'
import { VOTE, type Vote } from './certificate.ts'
import type { Entry } from './entry.ts'
import { kind, SIGNATURE, signed, type Kind, type Signed } from './signed.ts'

/** An approval of one turn's changes. It is signed with the node key, so it outlasts a vote key. */
export type Approval = Signed<{ readonly log: Hash; readonly ids: readonly Hash[] }>

const ids = list(HASH, TURN_CHANGES_MAX, 1)
export const APPROVAL: Kind<Approval['body']> = kind('approval', struct({ log: HASH, ids }))

/** Returns an upper bound on the encoded size of an approval of this many changes. */
export const approvalBytesOf = (count: number): number => 160 + 34 * count

/**
 * The justification for entering a view: the last notarization, if any, and a nullification of each
 * view since.
 */
export type Proof = readonly Quorum[]

export interface Ballot {
  readonly vote: Vote
  readonly signature: Uint8Array
}

/** A leader's proposal, which includes its own NOTARIZE vote. */
export interface Propose extends Ballot {
  readonly type: 'propose'
  readonly proof: Proof
  readonly block: Block
  readonly approvals: readonly Approval[]
}

export type RoundMessage =
  | Propose
  | ({ readonly type: 'vote' } & Ballot)
  | { readonly type: 'enter'; readonly height: number; readonly proof: Proof }
  | { readonly type: 'want'; readonly height: number; readonly value: Hash }
  | { readonly type: 'block'; readonly height: number; readonly block: Block }

export type Opinion =
  | { readonly type: 'approve'; readonly approval: Approval }
  | { readonly type: 'reject'; readonly ids: readonly Hash[] }

/** Offers the sender's changes for approval, and anyone's entries that need no more approvals. */
export interface Offer {
  readonly type: 'offer'
  readonly log: Hash
  readonly height: number
  readonly entries: readonly Entry[]
  readonly approvals: readonly Approval[]
}

/** A protocol message. `height` is always the one that the sender has yet to decide. */
export type Message =
  | RoundMessage
  | Opinion
  | Offer
  | { readonly type: 'at' | 'ask'; readonly height: number }
  | { readonly type: 'decided'; readonly heights: readonly (readonly [Quorum, Block])[] }

const height = integer(1)
const proof = list(QUORUM, VIEWS_MAX - 1)
const approvals = list(signed(APPROVAL), Math.floor(APPROVALS_BYTES_MAX / approvalBytesOf(1)))

const MESSAGE = union<Message>({
  propose: { vote: VOTE, signature: SIGNATURE, proof, block: BLOCK, approvals },
  vote: { vote: VOTE, signature: SIGNATURE },
  enter: { height, proof },
  want: { height, value: HASH },
  block: { height, block: BLOCK },
  approve: { approval: signed(APPROVAL) },
  reject: { ids },
  offer: { log: HASH, height, entries: ENTRIES, approvals },
  at: { height },
  ask: { height },
  decided: { heights: list(pair(QUORUM, BLOCK), CATCH_UP_HEIGHTS_MAX) },
})

export const encodeMessage = (message: Message): Uint8Array => encode(MESSAGE, message)
export const decodeMessage = (bytes: Uint8Array): Message =>
  decode(MESSAGE, bytes, CONSENSUS_MESSAGE_BYTES)

/** A record of the write-ahead log. A height ends with its finalizing quorum, after its block. */
export type Note =
  | { readonly type: 'view'; readonly view: number }
  | ({ readonly type: 'vote' } & Ballot)
  | { readonly type: 'quorum'; readonly quorum: Quorum }
  | { readonly type: 'block'; readonly value: Hash; readonly block: Block }

const NOTE = union<Note>({
  view: { view: integer(1, VIEWS_MAX) },
  vote: { vote: VOTE, signature: SIGNATURE },
  quorum: { quorum: QUORUM },
  block: { value: HASH, block: BLOCK },
})

export const encodeNote = (note: Note): Uint8Array => encode(NOTE, note)
export const decodeNote = (bytes: Uint8Array): Note => decode(NOTE, bytes, CONSENSUS_MESSAGE_BYTES)

/** Returns the decision among the notes of a height, if it has one. */
export function decisionIn(notes: readonly Note[]): readonly [Quorum, Block] | undefined {
  const last = notes.at(-1)
  if (last?.type !== 'quorum' || last.quorum.vote.kind !== 'finalize') return undefined
  const found = notes.find((note) => note.type === 'block' && note.value === last.quorum.vote.value)
  return found?.type === 'block' ? [last.quorum, found.block] : undefined
}
