/** The batch of entries in one height, and the quorums that vote on it. */
import type { Crypto } from '@mycelium/identity/core'
import { BATCH_BYTES_MAX, BATCH_ENTRIES_MAX, ENTRY_BYTES_MAX, MEMBERS_MAX } from '../constants.ts'
import { encode, integer, list, pair, struct, type Codec, type Hash } from '../wire.ts'
import { HEADER, VOTE, type DecisionCertificate, type Header, type Vote } from './certificate.ts'
import { ENTRY, type Entry } from './entry.ts'
import type { Seat } from './members.ts'
import { treeOf, type Tree } from './merkle.ts'
import { demand, hashOf, hashOfBytes, SIGNATURE, type Signed } from './signed.ts'

/** An entry with its hash and size. */
export interface Leaf {
  readonly entry: Entry
  readonly id: Hash
  readonly sizeBytes: number
}

export function leafOf(crypto: Crypto, entry: Entry): Leaf {
  const encoded = encode(ENTRY, entry)
  return { entry, id: hashOfBytes(crypto, encoded), sizeBytes: encoded.length }
}

/** A batch as it is sent and stored. */
export interface Block {
  readonly header: Header
  readonly entries: readonly Entry[]
}

export const ENTRIES: Codec<readonly Entry[]> = list(ENTRY, BATCH_ENTRIES_MAX)
export const BLOCK: Codec<Block> = struct<Block>({ header: HEADER, entries: ENTRIES })

/** A block with its hashes. */
export interface Batch extends Block {
  readonly value: Hash
  readonly leaves: readonly Leaf[]
  readonly tree: Tree
}

export function batchOf(
  crypto: Crypto,
  begun: Omit<Header, 'entries'>,
  leaves: readonly Leaf[],
): Batch {
  const tree = treeOf(
    crypto,
    leaves.map(({ id }) => id),
  )
  const header = { ...begun, entries: tree.root }
  const entries = leaves.map(({ entry }) => entry)
  return { header, entries, value: hashOf(crypto, HEADER, header), leaves, tree }
}

/** Hashes a block. Its value is computed from the entries, whatever root the header claims. */
export const openBlock = (crypto: Crypto, { header, entries }: Block): Batch =>
  batchOf(
    crypto,
    header,
    entries.map((entry) => leafOf(crypto, entry)),
  )

/**
 * Returns a view's batch size limit. It halves with each view, because a member keeps all that it
 * notarizes, and so that slow links can succeed.
 */
export const batchBytesMaxIn = (view: number): number =>
  Math.max(ENTRY_BYTES_MAX, BATCH_BYTES_MAX / 2 ** (view - 1))

/**
 * A quorum certificate: one vote with the signatures of a quorum, each paired with its member's
 * index, in ascending order.
 */
export interface Quorum {
  readonly vote: Vote
  readonly signatures: readonly (readonly [number, Uint8Array])[]
}

export const QUORUM: Codec<Quorum> = struct<Quorum>({
  vote: VOTE,
  signatures: list(pair(integer(0, MEMBERS_MAX - 1), SIGNATURE), MEMBERS_MAX),
})

export function votesOf({ vote, signatures }: Quorum, seats: readonly Seat[]): Signed<Vote>[] {
  return signatures.map(([member, signature]) => {
    const seat = seats[member]
    demand(seat !== undefined, 'a vote of no member')
    return { body: vote, signer: seat.signer, signature }
  })
}

/** A decided height. */
export interface Decided {
  readonly batch: Batch
  readonly votes: readonly Signed<Vote>[]
}

export function certificateOf({ batch, votes }: Decided, index: number): DecisionCertificate {
  const body = batch.entries[index]
  demand(body !== undefined, 'no such entry')
  return { votes, entry: { body, header: batch.header, index, path: batch.tree.pathOf(index) } }
}
