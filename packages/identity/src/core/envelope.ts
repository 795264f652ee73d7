/** Envelopes, which hold a document and its signatures: signing, encoding and verification. */
import { compareBytes, concatBytes } from '@mycelium/interface/bytes'
import { ENVELOPE_BYTES_MAX, KEY_BYTES, SIGNATURE_BYTES, SIGNATURES_MAX } from '../constants.ts'
import { DocumentError } from '../errors.ts'
import { encodeCanonical, type CborValue } from '../wire.ts'
import { readDocument } from './fields.ts'
import type { Crypto, DocumentKind, Envelope, Signer } from './model.ts'

/** Returns the bytes that a signature covers: `mycelium/<kind>/1`, a zero byte, and the body. */
export function signedBytes(
  kind: DocumentKind | `consensus-${string}`,
  body: Uint8Array,
): Uint8Array {
  return concatBytes([new TextEncoder().encode(`mycelium/${kind}/1\0`), body])
}

export interface SignEnvelopeInit {
  readonly kind: DocumentKind
  readonly body: Uint8Array
  /** The signers, whose keys must be distinct. */
  readonly signers: readonly Signer[]
}

/**
 * Wraps a body in an envelope with a signature from each signer.
 *
 * @throws {RangeError} `signers` is empty, has more than 32 entries, or has a duplicate
 */
export function signEnvelope({ kind, body, signers }: SignEnvelopeInit): Envelope {
  const message = signedBytes(kind, body)
  const signatures = signers.map((signer) => ({
    publicKey: signer.publicKey,
    signature: signer.sign(message),
  }))
  return sortedEnvelope(body, signatures)
}

/**
 * Returns the envelope co-signed by further signers. Those who have already signed are skipped.
 *
 * @throws {RangeError} there would be more than 32 signatures
 */
export function addSignatures(
  kind: DocumentKind,
  { body, signatures }: Envelope,
  signers: readonly Signer[],
): Envelope {
  const further = signers.filter(
    ({ publicKey }) => !signatures.some((one) => compareBytes(one.publicKey, publicKey) === 0),
  )
  if (further.length === 0) return { body, signatures }
  const added = signEnvelope({ kind, body, signers: further })
  return sortedEnvelope(body, [...signatures, ...added.signatures])
}

function sortedEnvelope(body: Uint8Array, signatures: Envelope['signatures']): Envelope {
  if (signatures.length < 1 || signatures.length > SIGNATURES_MAX) {
    throw new RangeError(`signers: must be 1 to ${SIGNATURES_MAX} (got ${signatures.length})`)
  }
  const sorted = signatures.toSorted((one, other) => compareBytes(one.publicKey, other.publicKey))
  sorted.forEach(({ publicKey }, index) => {
    const before = sorted[index - 1]
    if (before !== undefined && compareBytes(before.publicKey, publicKey) === 0) {
      throw new RangeError('signers: one of them is there twice')
    }
  })
  return { body, signatures: sorted }
}

/** Encodes an envelope as CBOR `{body: bytes, signatures: [[key, signature], ...]}`. */
export function encodeEnvelope({ body, signatures }: Envelope): Uint8Array {
  return encodeCanonical({
    body,
    signatures: signatures.map(({ publicKey, signature }) => [publicKey, signature]),
  })
}

/**
 * Decodes an envelope without checking its signatures or its body.
 *
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`
 */
export function decodeEnvelope(bytes: Uint8Array, bytesMax: number = ENVELOPE_BYTES_MAX): Envelope {
  return readDocument('envelope', { bytes, bytesMax }, (fields) => {
    const body = fields.bytes('body', { min: 1, max: bytesMax })
    const signatures = fields.list('signatures', { min: 1, max: SIGNATURES_MAX }).map(readSignature)
    signatures.forEach(({ publicKey }, index) => {
      const before = signatures[index - 1]
      if (before !== undefined && compareBytes(before.publicKey, publicKey) >= 0) {
        throw new DocumentError('envelope: its keys are not in ascending order')
      }
    })
    return { body, signatures }
  })
}

function readSignature(pair: CborValue): Envelope['signatures'][number] {
  if (Array.isArray(pair) && pair.length === 2) {
    const [publicKey, signature] = pair as readonly CborValue[]
    if (
      publicKey instanceof Uint8Array &&
      publicKey.byteLength === KEY_BYTES &&
      signature instanceof Uint8Array &&
      signature.byteLength === SIGNATURE_BYTES
    ) {
      return { publicKey, signature }
    }
  }
  throw new DocumentError('envelope: a signature is not a key and a signature')
}

/** Returns the signers' keys in ascending order, or `undefined` if any signature is invalid. */
export function verifyEnvelope(
  crypto: Pick<Crypto, 'verify'>,
  kind: DocumentKind,
  { body, signatures }: Envelope,
): readonly Uint8Array[] | undefined {
  const message = signedBytes(kind, body)
  const isValid =
    signatures.length > 0 &&
    signatures.every(({ publicKey, signature }) => crypto.verify(publicKey, message, signature))
  return isValid ? signatures.map(({ publicKey }) => publicKey) : undefined
}
