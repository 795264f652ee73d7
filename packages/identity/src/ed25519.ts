/**
 * Strict Ed25519 verification (RFC 8032, section 5.1.7), used throughout this package. It is
 * stricter than the RFC where implementations differ ("Taming the many EdDSAs", Chalkias et al.
 * 2020):
 *
 * 1. The key A and the point R are canonically encoded: y is below 2^255 - 19, and x = 0 has no
 *    sign.
 * 2. Neither is one of the 8 points of small order, whose signatures are valid for many messages.
 * 3. S is below the group order, so that only the signer can make a second signature.
 * 4. The cofactorless equation holds: encode([S]B - [k]A) equals R, byte for byte.
 *
 * `node:crypto` (OpenSSL) checks 4 and most of 3 and 1, but accepts keys of small order, so these
 * checks run first. TLS and libp2p verify by their own rules.
 */
import { createPrivateKey, createPublicKey, sign, verify, type KeyObject } from 'node:crypto'
import { checkType } from '@mycelium/interface/arguments'
import { KEY_BYTES, PUBLIC_KEYS_CACHED_MAX, SIGNATURE_BYTES } from './constants.ts'
import type { Signer } from './core/model.ts'

/** The constants below are little-endian. */
const fromHex = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'))

/** 2^255 - 19. */
const FIELD_PRIME = fromHex(`ed${'ff'.repeat(30)}7f`)
/** 2^252 + 27742317777372353535851937790883648493. */
const GROUP_ORDER = fromHex('edd3f55c1a631258d69cf7a2def9de14'.padEnd(62, '0') + '10')
/** The y coordinates of the 8 points of small order; x has either sign, or is 0. */
const SMALL_ORDER_Y = [
  '00'.repeat(32),
  `01${'00'.repeat(31)}`,
  `ec${'ff'.repeat(30)}7f`,
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05',
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
].map(fromHex)

function isBelow(bytes: Uint8Array, limit: Uint8Array): boolean {
  for (let index = limit.length - 1; index >= 0; index--) {
    const [digit = 0, limitDigit = 0] = [bytes[index], limit[index]]
    if (digit !== limitDigit) return digit < limitDigit
  }
  return false
}

/**
 * Returns true if 32 bytes pass the checks on a public key or R that need no arithmetic: canonical
 * and not of small order. (x = 0 implies y = 1 or -1, which both have small order.)
 */
export function isStrictPoint(point: Uint8Array): boolean {
  if (point.byteLength !== KEY_BYTES) return false
  const y = Uint8Array.from(point)
  y[31] = (y[31] ?? 0) & 0x7f
  return (
    isBelow(y, FIELD_PRIME) &&
    !SMALL_ORDER_Y.some((small) => small.every((byte, index) => byte === y[index]))
  )
}

/** The DER prefixes of raw keys: SubjectPublicKeyInfo and PKCS #8 (RFC 8410). */
const PUBLIC_DER = fromHex('302a300506032b6570032100')
const PRIVATE_DER = fromHex('302e020100300506032b657004220420')

const importPublicKey = (publicKey: Uint8Array): KeyObject =>
  createPublicKey({
    key: Buffer.concat([PUBLIC_DER, publicKey]),
    format: 'der',
    type: 'spki',
  })

/** Verifies by the strict rule, and caches imported keys. */
export class StrictVerifier {
  /** The imported keys by their bytes in latin1, least recently used first. */
  readonly #keys = new Map<string, KeyObject>()

  /** Never throws: a malformed key or signature is simply invalid. */
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
    if (signature.byteLength !== SIGNATURE_BYTES) return false
    if (!isBelow(signature.subarray(KEY_BYTES), GROUP_ORDER)) return false
    if (!isStrictPoint(signature.subarray(0, KEY_BYTES)) || !isStrictPoint(publicKey)) return false
    try {
      return verify(null, message, this.#imported(publicKey), signature)
    } catch {
      return false
    }
  }

  /** The number of cached keys, at most 1,024. */
  get cachedCount(): number {
    return this.#keys.size
  }

  #imported(publicKey: Uint8Array): KeyObject {
    const name = Buffer.from(publicKey).toString('latin1')
    const key = this.#keys.get(name) ?? importPublicKey(publicKey)
    this.#keys.delete(name)
    this.#keys.set(name, key)
    if (this.#keys.size > PUBLIC_KEYS_CACHED_MAX) {
      const [oldest] = this.#keys.keys()
      if (oldest !== undefined) this.#keys.delete(oldest)
    }
    return key
  }
}

/**
 * Creates a signer that holds its key in memory.
 *
 * @param seed - 32 random bytes, the private key of RFC 8032. The array is not retained
 * @throws {RangeError} `seed` has another length
 */
export function createSigner(seed: Uint8Array): Signer {
  checkType('seed', seed, 'bytes')
  if (seed.byteLength !== KEY_BYTES) {
    throw new RangeError(`seed: must be ${KEY_BYTES} bytes (got ${seed.byteLength})`)
  }
  const der = Buffer.concat([PRIVATE_DER, seed])
  const privateKey = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
  der.fill(0)
  const spki = createPublicKey(privateKey).export({ format: 'der', type: 'spki' })
  return {
    publicKey: Uint8Array.from(spki.subarray(PUBLIC_DER.byteLength)),
    sign: (message) => Uint8Array.from(sign(null, message, privateKey)),
  }
}
