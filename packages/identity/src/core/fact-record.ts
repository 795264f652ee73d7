/** Facts as a member keeps them: the envelope together with its decoded, verified content. */
import { DocumentError } from '../errors.ts'
import { areEqual } from '../wire.ts'
import { hexOf, type SignedFact } from './authority-rules.ts'
import { decodeEnvelope, verifyEnvelope } from './envelope.ts'
import { decodeFact, isCoSigned } from './facts.ts'
import { decodeKeyRotation, type SignedRotation } from './key-chain.ts'
import type { Crypto, DocumentKind, Envelope, NetworkId } from './model.ts'

export interface FactRecord extends SignedFact {
  readonly envelope: Uint8Array
  /** The decoded rotation of a `key-rotated` fact. */
  readonly rotation?: SignedRotation
}

export interface FactContext {
  readonly crypto: Crypto
  readonly network: NetworkId
  /** True if the signatures were verified when the envelopes were stored. */
  readonly areVerified: boolean
}

/**
 * Decodes and verifies a fact's envelope, without checking that its signers are authorities.
 *
 * @returns the fact, or the reason why it can never count in this network
 */
export function readFact(
  context: FactContext,
  id: string,
  envelope: Uint8Array,
): FactRecord | string {
  try {
    const opened = decodeEnvelope(envelope)
    const fact = decodeFact(opened.body)
    if (fact.network !== context.network) return 'of another network'
    const signers = signersOf(context, 'fact', opened)
    if (signers === undefined) return 'a signature is not valid'
    const hasIssuer = signers.some((signer) => areEqual(signer, fact.issuer))
    if (!hasIssuer) return 'not signed by its issuer'
    if (!isCoSigned(fact.statement) && signers.length > 1) return 'signed by others than its issuer'
    const rotation =
      fact.statement.kind === 'key-rotated'
        ? readRotation(context, fact.statement.rotation)
        : undefined
    if (typeof rotation === 'string') return rotation
    return {
      id,
      // Copy the bytes, which may be a view of a larger buffer or be reused by the caller.
      envelope: Uint8Array.from(envelope),
      fact,
      issuer: hexOf(fact.issuer),
      signers: signers.map(hexOf),
      hash: hexOf(context.crypto.sha256(opened.body)),
      ...(rotation !== undefined && { rotation }),
    }
  } catch (error) {
    if (error instanceof DocumentError) return error.message
    throw error
  }
}

/**
 * Decodes and verifies a rotation's envelope, without checking that it continues the chain.
 *
 * @returns the rotation, or the reason why it cannot count in this network
 */
export function readRotation(context: FactContext, envelope: Uint8Array): SignedRotation | string {
  try {
    const opened = decodeEnvelope(envelope)
    const rotation = decodeKeyRotation(opened.body)
    if (rotation.network !== context.network) return 'a rotation of another network'
    const signers = signersOf(context, 'key-rotation', opened)
    if (signers === undefined) return 'a signature of the rotation is not valid'
    return { rotation, signers, hash: context.crypto.sha256(opened.body) }
  } catch (error) {
    if (error instanceof DocumentError) return error.message
    throw error
  }
}

function signersOf(
  { crypto, areVerified }: FactContext,
  kind: DocumentKind,
  envelope: Envelope,
): readonly Uint8Array[] | undefined {
  return areVerified
    ? envelope.signatures.map(({ publicKey }) => publicKey)
    : verifyEnvelope(crypto, kind, envelope)
}
