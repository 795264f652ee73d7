import { generateKeyPairSync } from 'node:crypto'

/** The length of an X25519 key, with which both of its DER forms end (RFC 8410). */
const KEY_BYTES = 32

/** WireGuard keys, in base64. */
export interface KeyPair {
  readonly privateKey: string
  readonly publicKey: string
}

/** Creates the keys of a device or a server. */
export function createKeyPair(): KeyPair {
  const { privateKey, publicKey } = generateKeyPairSync('x25519', {
    privateKeyEncoding: { type: 'pkcs8', format: 'der' },
    publicKeyEncoding: { type: 'spki', format: 'der' },
  })
  const rawOf = (der: Buffer): string => der.subarray(-KEY_BYTES).toString('base64')
  return { privateKey: rawOf(privateKey), publicKey: rawOf(publicKey) }
}
