/**
 * A client's token: `mycelium-client-1.` and then, in base64url without padding:
 *
 * | bytes | what                                                                    |
 * | ----- | ----------------------------------------------------------------------- |
 * | 32    | the client's private Ed25519 key                                        |
 * | 32    | the public Ed25519 key that has signed the certificates of the members  |
 * | rest  | the client's X.509 certificate as DER, which members verify             |
 */
import {
  createPrivateKey,
  createPublicKey,
  hash,
  type KeyObject,
  X509Certificate,
} from 'node:crypto'
import type { NodeId } from '@mycelium/interface'
import { certifyNodeKey, fingerprintOf, type TlsCredentials } from '@mycelium/rhizomorph'

const PREFIX = 'mycelium-client-1.'
export const KEY_BYTES = 32
/** The digits of a fingerprint that name a token. Only members make keys, so 64 bits are enough. */
const NAME_DIGITS = 16

export interface TokenParts {
  readonly seed: Uint8Array
  /** The public key that has signed the certificates of the members. */
  readonly authority: KeyObject
  readonly certificate: X509Certificate
}

export interface Token {
  readonly credentials: TlsCredentials
  /** The start of the node id of every process that uses the token. */
  readonly name: string
  /** Returns whether a certificate is that of the store's member with this address. */
  isMember(certificate: X509Certificate, member: NodeId): boolean
}

export function encodeToken({ seed, authority, certificate }: TokenParts): string {
  const publicKey = Buffer.from(authority.export({ format: 'jwk' }).x ?? '', 'base64url')
  return PREFIX + Buffer.concat([seed, publicKey, certificate.raw]).toString('base64url')
}

/** @throws {TypeError} if the text is no token. The message never quotes it. */
export function decodeToken(text: string): Token {
  if (!text.startsWith(PREFIX)) {
    throw new TypeError(
      `token must begin with ${PREFIX}: make one with createToken() of a member, ` +
        "and do not give the members' secret to a client",
    )
  }
  try {
    return tokenIn(Buffer.from(text.slice(PREFIX.length), 'base64url'))
  } catch (cause) {
    const got = `got ${text.length} characters that are cut off or altered`
    throw new TypeError(`token must be as createToken() returned it, ${got}`, { cause })
  }
}

function tokenIn(bytes: Buffer): Token {
  const { privateKey } = certifyNodeKey('client', bytes.subarray(0, KEY_BYTES))
  const x = bytes.toString('base64url', KEY_BYTES, 2 * KEY_BYTES)
  const authority = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
  const own = new X509Certificate(bytes.subarray(2 * KEY_BYTES))
  if (!own.checkPrivateKey(createPrivateKey(privateKey))) {
    throw new Error('the certificate is not that of the key')
  }
  return {
    credentials: { certificate: own.toString(), privateKey },
    name: clientNameOf(own),
    isMember: (certificate, member) =>
      certificate.subject === `CN=${subjectOf(member)}` && certificate.verify(authority),
  }
}

/** Returns the subject of a member's certificate. An address can be too long for a common name. */
export function subjectOf(member: NodeId): string {
  return hash('sha256', member)
}

/** Returns whether a node is a client, and no member. */
export function isClient(node: NodeId): boolean {
  return node.includes('@')
}

/** Returns the name of a token. It ends with `@`, which no member's address contains. */
export function clientNameOf(certificate: X509Certificate): string {
  return `${fingerprintOf(certificate).slice(0, NAME_DIGITS)}@`
}
