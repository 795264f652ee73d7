/**
 * Encrypts secrets for one node, using only the key in its id. An ephemeral X25519 key is combined
 * with the node's key, mapped to the Montgomery curve (RFC 7748, section 4.1). HKDF-SHA256 then
 * derives the key of one ChaCha20-Poly1305 message. The format is version, ephemeral public key,
 * ciphertext, tag. The sender is not authenticated.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { KEY_BYTES } from './constants.ts'
import { publicKeyOf } from './core/ids.ts'
import { DocumentError } from './errors.ts'

const VERSION = 1
const HEADER_BYTES = 1 + KEY_BYTES
const TAG_BYTES = 16
const CIPHER = 'chacha20-poly1305'
/** A fixed nonce is safe, because each key encrypts only once. */
const NONCE = new Uint8Array(12)
const PRIME = 2n ** 255n - 19n
/** The DER prefixes of raw X25519 keys (RFC 8410). */
const PUBLIC_DER = Buffer.from('302a300506032b656e032100', 'hex')
const PRIVATE_DER = Buffer.from('302e020100300506032b656e04220420', 'hex')

/**
 * Encrypts a secret that only the given node can open, and only for the same `purpose`.
 *
 * @throws {NodeIdError} `ERR_IDENTITY_NODE_ID`
 */
export function sealForNode(
  secret: Uint8Array,
  to: { readonly node: string; readonly purpose: string },
): Uint8Array {
  const receiver = montgomeryOf(publicKeyOf(to.node))
  const own = privateKeyOf(randomBytes(KEY_BYTES))
  const head = Buffer.concat([Buffer.of(VERSION), rawPublicKeyOf(own)])
  const key = keyOf(own, receiver, [head, receiver, Buffer.from(to.purpose)])
  return Buffer.concat([head, encryptOnce(key, secret)])
}

/**
 * Decrypts a secret from {@link sealForNode}.
 *
 * @param by - `seed` is the node's 32-byte private key
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`: it is damaged, or for another node or purpose
 */
export function openSealed(
  sealed: Uint8Array,
  by: { readonly seed: Uint8Array; readonly purpose: string },
): Uint8Array {
  checkType('sealed', sealed, 'bytes')
  checkFields('by', by, { seed: 'bytes', purpose: 'string' })
  // The X25519 key is the node's signing scalar (RFC 8032, section 5.1.5).
  const own = privateKeyOf(createHash('sha512').update(by.seed).digest().subarray(0, KEY_BYTES))
  const [head, rest] = [sealed.subarray(0, HEADER_BYTES), sealed.subarray(HEADER_BYTES)]
  try {
    const key = keyOf(own, head.subarray(1), [head, rawPublicKeyOf(own), Buffer.from(by.purpose)])
    return decryptOnce(key, rest)
  } catch (cause) {
    throw new DocumentError('the secret is damaged, or for another node or purpose', { cause })
  }
}

/** Encrypts and authenticates a message. The 32-byte key must never encrypt another one. */
export function encryptOnce(key: Uint8Array, message: Uint8Array): Uint8Array {
  const cipher = createCipheriv(CIPHER, key, NONCE, { authTagLength: TAG_BYTES })
  return Buffer.concat([cipher.update(message), cipher.final(), cipher.getAuthTag()])
}

/** Decrypts the result of {@link encryptOnce}. Throws if it is damaged or the key is wrong. */
export function decryptOnce(key: Uint8Array, sealed: Uint8Array): Uint8Array {
  const cipher = createDecipheriv(CIPHER, key, NONCE, { authTagLength: TAG_BYTES })
  cipher.setAuthTag(sealed.subarray(-TAG_BYTES))
  return Buffer.concat([cipher.update(sealed.subarray(0, -TAG_BYTES)), cipher.final()])
}

function keyOf(privateKey: KeyObject, other: Uint8Array, bound: readonly Uint8Array[]): Buffer {
  const key = Buffer.concat([PUBLIC_DER, other])
  const publicKey = createPublicKey({ key, format: 'der', type: 'spki' })
  const shared = diffieHellman({ privateKey, publicKey })
  return Buffer.from(hkdfSync('sha256', shared, Buffer.concat(bound), 'mycelium sealed', KEY_BYTES))
}

function privateKeyOf(raw: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([PRIVATE_DER, raw]), format: 'der', type: 'pkcs8' })
}

function rawPublicKeyOf(key: KeyObject): Uint8Array {
  return createPublicKey(key).export({ format: 'der', type: 'spki' }).subarray(PUBLIC_DER.length)
}

/**
 * Computes u = (1 + y) / (1 - y) by Fermat inversion. The input is public, so timing is harmless.
 */
function montgomeryOf(publicKey: Uint8Array): Uint8Array {
  const y = BigInt.asUintN(255, BigInt(`0x${Buffer.from(publicKey).reverse().toString('hex')}`))
  let u = 1n + y
  let power = 2n * PRIME + 1n - y
  for (let exponent = PRIME - 2n; exponent > 0n; exponent >>= 1n) {
    if (exponent & 1n) u = (u * power) % PRIME
    power = (power * power) % PRIME
  }
  return Buffer.from(u.toString(16).padStart(2 * KEY_BYTES, '0'), 'hex').reverse()
}
