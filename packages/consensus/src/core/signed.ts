/** Signs and hashes documents with domain separation, so one kind cannot pass for another. */
import { publicKeyIn, signedBytes, type Crypto, type Signer } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import { MalformedError, UnprovenError } from '../errors.ts'
import { bytes, encode, HASH, NODE, struct, type Codec, type Hash } from '../wire.ts'

export interface Signed<Body> {
  readonly body: Body
  readonly signer: NodeId
  readonly signature: Uint8Array
}

/** A kind of document. */
export interface Kind<Body> extends Codec<Body> {
  /** Returns the bytes that are signed and hashed. */
  bytesOf(body: Body): Uint8Array
}

/** A node with a signing key: its identity key or its vote key. */
export interface Author {
  readonly node: NodeId
  readonly signer: Signer
}

export function kind<Body>(name: string, codec: Codec<Body>): Kind<Body> {
  return { ...codec, bytesOf: (body) => signedBytes(`consensus-${name}`, encode(codec, body)) }
}

export const SIGNATURE: Codec<Uint8Array> = bytes(64)

export const signed = <Body>(body: Codec<Body>): Codec<Signed<Body>> =>
  struct<Signed<Body>>({ body, signer: NODE, signature: SIGNATURE })

export function sign<Body>({ node, signer }: Author, of: Kind<Body>, body: Body): Signed<Body> {
  return { body, signer: node, signature: signer.sign(of.bytesOf(body)) }
}

/**
 * Verifies a signature.
 * @param key - by default the key in the signer's id
 */
export function isSigned<Body>(
  crypto: Crypto,
  of: Kind<Body>,
  { body, signer, signature }: Signed<Body>,
  key: Uint8Array | undefined = publicKeyIn(signer),
): boolean {
  return key !== undefined && crypto.verify(key, of.bytesOf(body), signature)
}

export const hashOfBytes = (crypto: Crypto, input: Uint8Array): Hash =>
  HASH.read(crypto.sha256(input))

export const hashOf = <Body>(crypto: Crypto, of: Kind<Body>, body: Body): Hash =>
  hashOfBytes(crypto, of.bytesOf(body))

/**
 * Asserts one condition of a proof.
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function demand(holds: boolean, otherwise: string): asserts holds {
  if (!holds) throw new UnprovenError(otherwise)
}

/** Runs a decoder or check on a peer's input, and returns undefined if it refuses the input. */
export function unlessRefused<Value>(check: () => Value): Value | undefined {
  try {
    return check()
  } catch (error) {
    if (error instanceof MalformedError || error instanceof UnprovenError) return undefined
    throw error
  }
}
