/** The Ed25519 keys that sign archives. */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  verify,
} from 'node:crypto'
import { ConflictError, UsageError } from '../errors.ts'
import type { TrustedKeys } from '../services/releases.ts'
import { type ArchiveHead, parseHead } from './manifest.ts'

const PREFIX = 'ed25519-'

/** The prefix keeps a signature from being valid for anything else that the key may sign. */
const signedBytesOf = ({ id }: ArchiveHead): Buffer =>
  Buffer.from(`mycelium signed archive 1\n${id}`)

/** Makes a key pair. The private key is PKCS #8 in PEM, as `openssl genpkey` writes it. */
export function createKey(): { readonly privateKey: string; readonly publicKey: string } {
  const { privateKey } = generateKeyPairSync('ed25519')
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()
  return { privateKey: pem, publicKey: publicTextOf(privateKey) }
}

/** Returns the public key of a private key in PEM. Throws `UsageError` for any other text. */
export function publicKeyIn(privateKey: string): string {
  return publicTextOf(privateKeyIn(privateKey))
}

/** Adds the signature of a private key in PEM. Throws `UsageError` for any other text. */
export function withSignature(head: ArchiveHead, privateKey: string): ArchiveHead {
  const key = privateKeyIn(privateKey)
  const signature = sign(null, signedBytesOf(head), key).toString('hex')
  const signatures = { ...head.signatures, [publicTextOf(key)]: signature }
  return parseHead(head.text, JSON.stringify(signatures))
}

/** Throws `ConflictError` unless enough of the trusted keys have signed the manifest. */
export function checkSignatures(head: ArchiveHead, { keys, needed }: TrustedKeys): void {
  const valid = [...new Set(keys)].filter((key) => isSignedBy(head, key)).length
  if (valid >= needed) return
  if (valid > 0) {
    throw new ConflictError(`it has ${valid} of the ${needed} signatures that this machine needs`, {
      remedy: 'add one with mycelium release sign --key KEY FILE',
    })
  }
  if (keys.some((key) => Object.hasOwn(head.signatures, key)))
    throw new ConflictError('its signature does not match its manifest', { remedy: 'get it again' })
  throw new ConflictError('it is not signed by a key that this machine trusts', {
    remedy: "run mycelium release trust KEY on that machine, with the signer's public key",
  })
}

function isSignedBy(head: ArchiveHead, publicKey: string): boolean {
  const signature = head.signatures[publicKey]
  if (typeof signature !== 'string') return false
  const x = Buffer.from(publicKey.slice(PREFIX.length), 'hex').toString('base64url')
  const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
  return verify(null, signedBytesOf(head), key, Buffer.from(signature, 'hex'))
}

function publicTextOf(privateKey: KeyObject): string {
  const { x = '' } = createPublicKey(privateKey).export({ format: 'jwk' })
  return PREFIX + Buffer.from(x, 'base64url').toString('hex')
}

function privateKeyIn(text: string): KeyObject {
  try {
    const key = createPrivateKey(text.trim())
    if (key.asymmetricKeyType === 'ed25519') return key
  } catch {
    // The message below fits every cause, and OpenSSL's own names none.
  }
  throw new UsageError('the key is not an unencrypted Ed25519 private key', {
    remedy: 'mycelium release key FILE',
  })
}
