/** Writes fingerprints and the host key in the formats of OpenSSH. */
import { createPrivateKey, createPublicKey, hash } from 'node:crypto'

export type Fingerprint = `SHA256:${string}`

export interface HostKey {
  /** The text of a private key file. */
  readonly privateKey: string
  /** The type and the key, as in a line of `known_hosts`. */
  readonly publicKey: string
  readonly fingerprint: Fingerprint
}

const ED25519 = 'ssh-ed25519'
/** What precedes the seed in the PKCS #8 form of an Ed25519 key (RFC 8410). */
const PKCS8_PREFIX = '302e020100300506032b657004220420'

export const fingerprintOf = (key: Uint8Array): Fingerprint =>
  `SHA256:${hash('sha256', key, 'base64').replace(/=+$/, '')}`

/** Returns the Ed25519 key of a seed of 32 bytes. OpenSSH's PROTOCOL.key has the format. */
export function hostKeyOf(seed: Uint8Array): HostKey {
  const key = Buffer.concat([Buffer.from(PKCS8_PREFIX, 'hex'), seed])
  const point = createPublicKey(createPrivateKey({ key, format: 'der', type: 'pkcs8' }))
    .export({ format: 'der', type: 'spki' })
    .subarray(-32)
  const publicKey = joined(ED25519, point)
  const [checks, padding, keyCount] = [Buffer.alloc(8), Buffer.of(1, 2, 3, 4, 5), uint32(1)]
  const secret = Buffer.concat([
    checks,
    publicKey,
    joined(Buffer.concat([seed, point]), ''),
    padding,
  ])
  const head = [Buffer.from('openssh-key-v1\0'), joined('none', 'none', ''), keyCount]
  const file = Buffer.concat([...head, joined(publicKey, secret)]).toString('base64')
  const label = 'OPENSSH PRIVATE KEY'
  return {
    privateKey: `-----BEGIN ${label}-----\n${file}\n-----END ${label}-----\n`,
    publicKey: `${ED25519} ${publicKey.toString('base64')}`,
    fingerprint: fingerprintOf(publicKey),
  }
}

const uint32 = (value: number): Buffer => Buffer.of(value >> 24, value >> 16, value >> 8, value)

/** Encodes each field after its length (RFC 4251, section 5). */
function joined(...fields: readonly (string | Uint8Array)[]): Buffer {
  return Buffer.concat(fields.flatMap((field) => [uint32(field.length), Buffer.from(field)]))
}
