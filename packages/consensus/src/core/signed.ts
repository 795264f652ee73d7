/** Documents that are signed and hashed under a kind, so that none passes for another. */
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
  /** What is signed, and what is hashed. */
  bytesOf(body: Body): Uint8Array
}

/** A node with a key of its own: that of its id, or its vote key. */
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

/** @param key - by default the one in the id of the signer */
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

/** A step of a check. @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN` */
export function demand(holds: boolean, otherwise: string): asserts holds {
  if (!holds) throw new UnprovenError(otherwise)
}

/** What a decoder or a check gives for the word of a peer; nothing if it refuses. */
export function unlessRefused<Value>(check: () => Value): Value | undefined {
  try {
    return check()
  } catch (error) {
    if (error instanceof MalformedError || error instanceof UnprovenError) return undefined
    throw error
  }
}
