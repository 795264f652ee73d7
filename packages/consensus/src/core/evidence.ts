/** Evidence of Byzantine faults, verifiable from its own bytes and the members at its height. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { ENTRY_BYTES_MAX } from '../constants.ts'
import { checked, decode, encode, pair, union } from '../wire.ts'
import { isVoteOf, VOTE, type Roster, type Vote } from './certificate.ts'
import { finalityIn } from './finality.ts'
import {
  inOrder,
  proveResultEvidence,
  RESULT_EVIDENCE,
  type ResultEvidence,
} from './results/evidence.ts'
import { demand, kind, signed, type Kind, type Signed } from './signed.ts'

/** Two signed documents that together prove a Byzantine fault. */
export type Evidence =
  | { readonly type: 'votes'; readonly pair: readonly [Signed<Vote>, Signed<Vote>] }
  | ResultEvidence

export const EVIDENCE: Kind<Evidence> = kind(
  'evidence',
  union<Evidence>({
    votes: { pair: pair(signed(VOTE), signed(VOTE)) },
    ...RESULT_EVIDENCE,
  }),
)

export const encodeEvidence = (evidence: Evidence): Uint8Array =>
  encode(EVIDENCE, checked('evidence', EVIDENCE, evidence))
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeEvidence = (bytes: Uint8Array): Evidence =>
  decode(EVIDENCE, bytes, ENTRY_BYTES_MAX)

/**
 * Returns whether two votes are an equivocation. An honest member may notarize and then nullify, or
 * finalize what others notarized.
 */
export function excludeEachOther(one: Vote, other: Vote): boolean {
  if (one.view !== other.view || one.height !== other.height || one.log !== other.log) return false
  if (one.kind === other.kind) return one.value !== other.value
  return one.kind !== 'notarize' && other.kind !== 'notarize'
}

export function votesEvidenceOf(crypto: Crypto, one: Signed<Vote>, other: Signed<Vote>): Evidence {
  return { type: 'votes', pair: inOrder(crypto, VOTE, [one, other]) }
}

/**
 * Verifies evidence, and returns the nodes that it proves faulty.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`: it proves nothing
 */
export function proveEvidence(crypto: Crypto, evidence: Evidence, roster?: Roster): NodeId[] {
  if (evidence.type !== 'votes') {
    return proveResultEvidence(crypto, evidence, roster && finalityIn(crypto, roster))
  }
  const [one, other] = evidence.pair
  demand(roster !== undefined, 'votes prove nothing without the members of their log')
  demand(one.signer === other.signer, 'the signers differ')
  demand(excludeEachOther(one.body, other.body), 'the votes do not exclude each other')
  demand(inOrder(crypto, VOTE, evidence.pair)[0] === one, 'the votes are out of order')
  const isSigned = isVoteOf(crypto, roster, one) && isVoteOf(crypto, roster, other)
  demand(isSigned, `${one.signer} has not signed both as a member of this log`)
  return [one.signer]
}

/** Returns one piece of evidence against each member that equivocated among these votes. */
export function equivocationsAmong(
  crypto: Crypto,
  roster: Roster,
  votes: Iterable<Signed<Vote>>,
): Evidence[] {
  const seen = new Map<string, Signed<Vote>[]>()
  const found = new Map<NodeId, Evidence>()
  for (const vote of votes) {
    if (found.has(vote.signer) || !isVoteOf(crypto, roster, vote)) continue
    const place = `${vote.signer} ${vote.body.height} ${vote.body.view}`
    const others = seen.get(place) ?? []
    const rival = others.find(({ body }) => excludeEachOther(body, vote.body))
    if (rival !== undefined) found.set(vote.signer, votesEvidenceOf(crypto, rival, vote))
    seen.set(place, [vote, ...others.filter(({ body }) => body.kind !== vote.body.kind)])
  }
  return [...found.values()]
}
