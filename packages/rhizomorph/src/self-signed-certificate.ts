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
import { checkFields, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'

/** A node's TLS certificate and its private key. */
export interface NodeCertificate {
  /** The public certificate, as PEM. */
  readonly certificate: string
  /** The secret key, as PKCS #8 PEM. */
  readonly privateKey: string
  /** SHA-256 of the public key: what peers pin. 64 hexadecimal digits. */
  readonly fingerprint: string
}

export interface DelegationInit {
  /** The delegate's Ed25519 public key. */
  readonly publicKey: KeyObject
  /** The required prefix of the delegate's channel purposes, 1 to 64 bytes. */
  readonly purpose: string
  /** The validity period as Unix time in milliseconds, at most 24 h long. */
  readonly from: number
  readonly until: number
}

/**
 * The longest delegation. A shorter one limits the use of a stolen key; a longer one survives a
 * longer outage of the delegating node.
 */
export const DELEGATION_MS_MAX: number = 24 * 3_600_000

/** The PKCS #8 prefix before the 32 bytes of an Ed25519 key (RFC 8410, section 7). */
const PRIVATE_KEY_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex')
export const SEED_BYTES = 32
/** The form of a fingerprint. */
export const FINGERPRINT: RegExp = /^[0-9a-f]{64}$/

/**
 * Creates an Ed25519 key and a self-signed certificate without expiry or extensions (RFC 5280).
 * Peers pin the key and trust nothing else in the certificate.
 *
 * @throws {RangeError} `name` is not 1 to 64 bytes long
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
  checkType('seed', seed, 'bytes')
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

/** Returns the self-signed certificate of a private key. */
export function certify(name: string, privateKey: KeyObject): NodeCertificate {
  checkType('name', name, 'string')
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
 * Creates a certificate that lets another key open and accept a node's channels whose purpose
 * starts with `purpose`, until the certificate expires. The delegate needs no node key.
 *
 * @param issuer - its `seed` is the 32 bytes of the node's private Ed25519 key
 * @throws {RangeError} `node` or `purpose` is not 1 to 64 bytes, `seed` is not 32, or the validity
 * period is invalid
 * @throws {TypeError} the key is not an Ed25519 key
 */
export function delegateLinks(
  issuer: { readonly node: NodeId; readonly seed: Uint8Array },
  init: DelegationInit,
): string {
  checkFields('issuer', issuer, { node: 'string' })
  checkType('init', init, 'object')
  const shape = { publicKey: 'object', purpose: 'string', from: 'number', until: 'number' } as const
  checkReleasedOptions('delegateLinks', init, shape)
  const { node, seed } = issuer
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
  checkType('certificate', certificate, 'object')
  checkType('certificate.publicKey', certificate.publicKey, ['export'])
  const spki = certificate.publicKey.export({ type: 'spki', format: 'der' })
  return createHash('sha256').update(spki).digest('hex')
}
