import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  X509Certificate,
} from 'node:crypto'
import { buildCertificate } from '@mycelium/identity/x509'
import type { NodeId } from '@mycelium/interface'

/** What a node shows to its peers, and the key that proves it is its own. */
export interface NodeCertificate {
  /** PEM. Public. */
  readonly certificate: string
  /** PEM, PKCS #8. Secret. */
  readonly privateKey: string
  /** SHA-256 of the public key: what peers pin. 64 hexadecimal digits. */
  readonly fingerprint: string
}

export interface DelegationInit {
  /** Ed25519, of whoever owns the links. */
  readonly publicKey: KeyObject
  /** How the purposes of its channels begin: 1 to 64 bytes. */
  readonly purpose: string
  /** Milliseconds since 1970; at most 24 h. */
  readonly from: number
  readonly until: number
}

/** Shorter: less time for whoever steals the key. Longer: outlives a longer absence of its node. */
export const DELEGATION_MS_MAX: number = 24 * 3_600_000

/** PKCS #8 (RFC 8410, section 7) of an Ed25519 key, up to its 32 bytes. */
const PRIVATE_KEY_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex')
export const SEED_BYTES = 32

/**
 * A new Ed25519 key with a certificate of its own, without end and without extensions (RFC 5280):
 * peers pin the key, so nothing in the certificate is believed.
 *
 * @throws {RangeError} `name` has not 1 to 64 bytes
 */
export function createNodeCertificate(name: string): NodeCertificate {
  return certify(name, generateKeyPairSync('ed25519').privateKey)
}

/**
 * A certificate like that of {@link createNodeCertificate}, of a key that exists.
 *
 * @param seed - the 32 bytes of a private Ed25519 key
 * @throws {RangeError} `name` has not 1 to 64 bytes, or `seed` not 32
 */
export function certifyNodeKey(name: string, seed: Uint8Array): NodeCertificate {
  return certify(name, privateKeyOf(seed))
}

function privateKeyOf(seed: Uint8Array): KeyObject {
  if (seed.byteLength !== SEED_BYTES) {
    throw new RangeError(`seed must have ${SEED_BYTES} bytes, got ${seed.byteLength}`)
  }
  const key = Buffer.concat([PRIVATE_KEY_HEAD, seed])
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' })
}

/** The 32 bytes of the public Ed25519 key in a certificate; `undefined`: it has another kind. */
export function publicKeyIn({ publicKey }: X509Certificate): Uint8Array | undefined {
  if (publicKey.asymmetricKeyType !== 'ed25519') return undefined
  return publicKey.export({ type: 'spki', format: 'der' }).subarray(-SEED_BYTES)
}

function certify(name: string, privateKey: KeyObject): NodeCertificate {
  const publicKey = createPublicKey(privateKey)
  const certificate = buildCertificate({
    subject: name,
    issuer: name,
    publicKey,
    issuerKey: privateKey,
  })
  return {
    certificate,
    privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    fingerprint: fingerprintOf(new X509Certificate(certificate)),
  }
}

/**
 * Lets another key own links of a node: whoever has it may open and accept channels whose purpose
 * begins with `purpose`, for as long as the certificate counts, without the key of the node.
 *
 * @param seed - the 32 bytes of the private Ed25519 key of the node
 * @throws {RangeError} `node` or `purpose` has not 1 to 64 bytes, `seed` not 32, the times make no
 * sense
 * @throws {TypeError} the key is not an Ed25519 key
 */
export function delegateLinks(
  { node, seed }: { readonly node: NodeId; readonly seed: Uint8Array },
  init: DelegationInit,
): string {
  const { publicKey, purpose, from, until } = init
  if (publicKey.asymmetricKeyType !== 'ed25519') throw new TypeError('publicKey must be Ed25519')
  if (!(until > from && until - from <= DELEGATION_MS_MAX)) {
    throw new RangeError(`until must be after from, by at most ${DELEGATION_MS_MAX} ms`)
  }
  return buildCertificate({
    subject: purpose,
    issuer: node,
    publicKey,
    issuerKey: privateKeyOf(seed),
    validity: { from, until },
  })
}

/** SHA-256 of the public key (SubjectPublicKeyInfo, DER), so that a new certificate may keep it. */
export function fingerprintOf(certificate: X509Certificate): string {
  const spki = certificate.publicKey.export({ type: 'spki', format: 'der' })
  return createHash('sha256').update(spki).digest('hex')
}
