/**
 * The rules for a final result: the workers are members, up to f of them may be Byzantine, and the
 * seal is decided in their log.
 */
import { areEqual, type Crypto } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { decode, encode, struct, type Codec } from '../wire.ts'
import {
  DECISION_CERTIFICATE,
  proveDecision,
  type DecisionCertificate,
  type Roster,
} from './certificate.ts'
import { faultsMaxOf } from './members.ts'
import { SEAL_PROOF_BYTES_MAX } from './results/bounds.ts'
import type { IsFinal, Sealed } from './results/certificate.ts'
import { SEAL, SPEC, type Spec } from './results/documents.ts'
import { demand, signed, unlessRefused } from './signed.ts'

export const SEAL_ENTRY: Codec<Omit<Sealed, 'sealProof'>> = struct({
  spec: signed(SPEC),
  seal: signed(SEAL),
})

/**
 * Returns whether a spec qualifies for a final result.
 * @param members - those at the seal's height, so a requester cannot choose former members
 */
export const isFinalAmong = (members: readonly NodeId[], { workers, liarsMax }: Spec): boolean =>
  liarsMax >= faultsMaxOf(members.length) && workers.every((node) => members.includes(node))

/** Decodes the certificate of a seal's decision, without verifying it. */
export function decisionOf({ sealProof }: Sealed): DecisionCertificate {
  demand(sealProof !== undefined, 'the result is not final')
  return decode(DECISION_CERTIFICATE, sealProof, SEAL_PROOF_BYTES_MAX)
}

export function finalityIn(crypto: Crypto, roster: Roster): IsFinal {
  const isFinal: IsFinal = (sealed) => {
    const decision = decisionOf(sealed)
    const { type, data } = decision.entry.body
    if (type !== 'seal' || !areEqual(data, encode(SEAL_ENTRY, sealed))) return false
    const members = proveDecision(crypto, roster, decision).map(({ signer }) => signer)
    return sealed.spec.body.group?.log === roster.log && isFinalAmong(members, sealed.spec.body)
  }
  return (sealed) => unlessRefused(() => isFinal(sealed)) === true
}
