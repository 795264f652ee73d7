/** Evidence against a requester or a worker. Silence, lateness and dissent are not evidence. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { pair, type Cases } from '../../wire.ts'
import { demand, hashOf, isSigned, signed, type Kind, type Signed } from '../signed.ts'
import {
  differingFrom,
  proveResult,
  RESULT_CERTIFICATE,
  type IsFinal,
  type ResultCertificate,
} from './certificate.ts'
import {
  COMMITMENT,
  digestOf,
  isOfSpec,
  OPENING,
  SEAL,
  type Commitment,
  type OfSpec,
  type Opening,
  type Seal,
} from './documents.ts'

export type ResultEvidence =
  | {
      readonly type: 'commitments'
      readonly pair: readonly [Signed<Commitment>, Signed<Commitment>]
    }
  | { readonly type: 'seals'; readonly pair: readonly [Signed<Seal>, Signed<Seal>] }
  | { readonly type: 'opening'; readonly pair: readonly [Signed<Commitment>, Signed<Opening>] }
  /** A certificate with contradicted openings, followed by a final one for the same task. */
  | { readonly type: 'result'; readonly pair: readonly [ResultCertificate, ResultCertificate] }

export const RESULT_EVIDENCE: Cases<ResultEvidence> = {
  commitments: { pair: pair(signed(COMMITMENT), signed(COMMITMENT)) },
  seals: { pair: pair(signed(SEAL), signed(SEAL)) },
  opening: { pair: pair(signed(COMMITMENT), signed(OPENING)) },
  result: { pair: pair(RESULT_CERTIFICATE, RESULT_CERTIFICATE) },
}

type Two<Body> = readonly [Signed<Body>, Signed<Body>]

/** Orders two documents by hash, so that they form only one piece of evidence. */
export function inOrder<Body>(crypto: Crypto, of: Kind<Body>, [a, b]: Two<Body>): Two<Body> {
  return hashOf(crypto, of, a.body) < hashOf(crypto, of, b.body) ? [a, b] : [b, a]
}

/**
 * Verifies evidence, and returns the nodes that it proves faulty.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`: it proves nothing
 */
export function proveResultEvidence(
  crypto: Crypto,
  evidence: ResultEvidence,
  isFinal?: IsFinal,
): NodeId[] {
  switch (evidence.type) {
    case 'commitments':
      return [proveTwo(crypto, COMMITMENT, evidence.pair)]
    case 'seals':
      return [proveTwo(crypto, SEAL, evidence.pair)]
    case 'opening': {
      const [commitment, opening] = evidence.pair
      const worker = signerOfBoth(evidence.pair)
      demand(digestOf(crypto, worker, opening.body) !== commitment.body.digest, 'it opens')
      demand(isSigned(crypto, COMMITMENT, commitment), `${worker} has not signed the commitment`)
      demand(isSigned(crypto, OPENING, opening), `${worker} has not signed the opening`)
      return [worker]
    }
    case 'result': {
      const [contradicted, judging] = evidence.pair
      const final = proveResult(crypto, judging, isFinal)
      demand(final.isFinal, 'the second certificate is not final')
      demand(proveResult(crypto, contradicted, isFinal).task === final.task, 'the tasks differ')
      const wrong = differingFrom(final, contradicted)
      demand(wrong.length > 0, 'no result is contradicted')
      return wrong
    }
  }
}

function proveTwo<Body extends OfSpec>(crypto: Crypto, of: Kind<Body>, two: Two<Body>): NodeId {
  const signer = signerOfBoth(two)
  const [one, other] = two
  const isInOrder = hashOf(crypto, of, one.body) < hashOf(crypto, of, other.body)
  demand(isInOrder, 'the two are the same, or out of order')
  demand(isSigned(crypto, of, one) && isSigned(crypto, of, other), `${signer} has not signed both`)
  return signer
}

function signerOfBoth([one, other]: Two<OfSpec>): NodeId {
  demand(one.signer === other.signer, 'the signers differ')
  demand(isOfSpec(one.body, other.body), 'the specs differ')
  return one.signer
}
