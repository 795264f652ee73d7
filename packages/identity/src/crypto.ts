import { createHmac, hash, timingSafeEqual } from 'node:crypto'
import type { Crypto } from './core/model.ts'
import { StrictVerifier } from './ed25519.ts'

export { createSigner } from './ed25519.ts'

/** The digest is fetched as text, because a `Buffer` costs more than hashing a short input. */
function sha256(bytes: Uint8Array): Uint8Array {
  const text = hash('sha256', bytes, 'binary')
  const digest = new Uint8Array(text.length)
  for (let at = 0; at < text.length; at++) digest[at] = text.charCodeAt(at)
  return digest
}

/** Implements the cryptography that the cores need with `node:crypto`. */
export function createCrypto(): Crypto {
  const verifier = new StrictVerifier()
  return {
    sha256,
    hmacSha256: (key, bytes) => Uint8Array.from(createHmac('sha256', key).update(bytes).digest()),
    verify: (publicKey, message, signature) => verifier.verify(publicKey, message, signature),
    equal: (one, other) => one.byteLength === other.byteLength && timingSafeEqual(one, other),
  }
}
