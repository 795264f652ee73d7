/** The certificate that t+1 workers independently computed the same result. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../../constants.ts'
import { bytes, list, optional, struct, type Codec, type Hash } from '../../wire.ts'
import { demand, hashOf, isSigned, signed, type Signed } from '../signed.ts'
import { SEAL_PROOF_BYTES_MAX } from './bounds.ts'
import {
  digestOf,
  isOfSpec,
  isSameResult,
  isSoundSeal,
  isSoundSpec,
  OPENING,
  SEAL,
  SPEC,
  taskOf,
  type Opening,
  type ResultName,
  type Seal,
  type Spec,
} from './documents.ts'

export interface Sealed {
  readonly spec: Signed<Spec>
  readonly seal: Signed<Seal>
  /** For a final result, the encoded certificate of the decision that holds the seal. */
  readonly sealProof: Uint8Array | undefined
}

export interface ResultCertificate extends Sealed {
  /** At least t+1 equal openings, plus any that differ, in the order of the workers. */
  readonly openings: readonly Signed<Opening>[]
}

/** Checks that the workers are members, t is at least their f, and they decided this seal. */
export type IsFinal = (sealed: Sealed) => boolean

/** What a certificate proves. */
export interface ProvenResult {
  /** The task's hash, which is the same for all certificates of one program and input. */
  readonly task: Hash
  /** The SHA-256 of the output. */
  readonly result: Hash
  readonly resultBytes: number
  readonly agreeing: readonly NodeId[]
  readonly differing: readonly NodeId[]
  /**
   * Whether the result is final. If not, the requester chose the workers, and it is only as
   * trustworthy as they are.
   */
  readonly isFinal: boolean
}

export const SEAL_PROOF: Codec<Sealed['sealProof']> = optional(bytes(1, SEAL_PROOF_BYTES_MAX))

export const RESULT_CERTIFICATE: Codec<ResultCertificate> = struct<ResultCertificate>({
  spec: signed(SPEC),
  seal: signed(SEAL),
  sealProof: SEAL_PROOF,
  openings: list(signed(OPENING), MEMBERS_MAX, 1),
})

/** Returns whether a seal is in force. A group's seal is once the group has decided it. */
export function isSealInForce(sealed: Sealed, isFinal: IsFinal | undefined): boolean {
  if (sealed.spec.body.group === undefined) return sealed.sealProof === undefined
  return sealed.sealProof !== undefined && isFinal?.(sealed) === true
}

/** Returns the largest set of openings with the same result. */
export function mostEqual(openings: readonly Signed<Opening>[]): readonly Signed<Opening>[] {
  return openings
    .map((one) => openings.filter((other) => isSameResult(one.body, other.body)))
    .reduce((most, equal) => (equal.length > most.length ? equal : most), [])
}

/** Returns the workers in a certificate that revealed another result. */
export function differingFrom(agreed: ResultName, { openings }: ResultCertificate): NodeId[] {
  return openings.filter(({ body }) => !isSameResult(body, agreed)).map(({ signer }) => signer)
}

/**
 * Verifies a result certificate.
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function proveResult(
  crypto: Crypto,
  certificate: ResultCertificate,
  isFinal?: IsFinal,
): ProvenResult {
  const { spec, seal, openings } = certificate
  demand(isSoundSpec(crypto, spec), 'the spec is not signed by its asker, or its workers are wrong')
  demand(isSoundSeal(crypto, spec.body, seal), 'the seal is not that of the asker for this spec')
  demand(isSealInForce(certificate, isFinal), 'the seal is not decided by a known group')
  const sealHash = hashOf(crypto, SEAL, seal.body)
  let before = -1
  for (const opening of openings) {
    const { body, signer } = opening
    const index = spec.body.workers.indexOf(signer)
    demand(index > before, `${signer} is no worker, is there twice or out of order`)
    before = index
    demand(isOfSpec(body, seal.body) && body.seal === sealHash, `${signer} opens another seal`)
    demand(digestOf(crypto, signer, body) === seal.body.digests[index], `${signer} is not sealed`)
    demand(isSigned(crypto, OPENING, opening), `${signer} has not signed its opening`)
  }
  const equal = mostEqual(openings)
  const agreed = equal[spec.body.liarsMax]?.body
  demand(agreed !== undefined, 'too few workers agree')
  return {
    task: taskOf(crypto, spec.body),
    result: agreed.result,
    resultBytes: agreed.resultBytes,
    agreeing: equal.map(({ signer }) => signer),
    differing: differingFrom(agreed, certificate),
    isFinal: spec.body.group !== undefined,
  }
}
