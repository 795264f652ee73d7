/**
 * Verifies passkeys as in section 7.2 of Web Authentication, Level 2. Browsers hand over the public
 * key in DER, and no attestation is requested, so nothing here parses CBOR (ADR 91).
 */
import { createPublicKey, hash, type KeyObject, verify } from 'node:crypto'
import { UsageError } from '@mycelium/component'
import type { Passkey } from '../../core/accounts.ts'

/** The flags "user present" and "user verified", which follow the hash of the host's name. */
const VERIFIED_FLAGS = 0b101
const HOST_HASH_BYTES = 32

/** The response of an authenticator. All fields are in base64url. */
export interface Assertion {
  readonly id: string
  readonly clientData: string
  readonly authenticatorData: string
  readonly signature: string
}

const bytesOf = (text: string): Buffer => Buffer.from(text, 'base64url')

/** @throws {UsageError} if the passkey has no valid key */
export function publicKeyOf({ publicKey }: Pick<Passkey, 'publicKey'>): KeyObject {
  try {
    return createPublicKey({ key: bytesOf(publicKey), format: 'der', type: 'spki' })
  } catch (cause) {
    throw new UsageError('the passkey has no valid public key', { cause })
  }
}

/** Returns the challenge that the passkey's verified owner has signed at its origin, if any. */
export function signedChallenge(passkey: Passkey, assertion: Assertion): string | undefined {
  const [client, data] = [bytesOf(assertion.clientData), bytesOf(assertion.authenticatorData)]
  try {
    const signed = Buffer.concat([data, hash('sha256', client, 'buffer')])
    const fields = JSON.parse(client.toString()) as Readonly<Record<string, unknown>>
    const { type, origin, challenge, crossOrigin } = fields
    const hostHash = hash('sha256', new URL(passkey.origin).hostname, 'buffer')
    const isValid =
      verify('sha256', signed, publicKeyOf(passkey), bytesOf(assertion.signature)) &&
      type === 'webauthn.get' &&
      origin === passkey.origin &&
      crossOrigin !== true &&
      data.subarray(0, HOST_HASH_BYTES).equals(hostHash) &&
      (data.readUInt8(HOST_HASH_BYTES) & VERIFIED_FLAGS) === VERIFIED_FLAGS
    return isValid ? String(challenge) : undefined
  } catch {
    return undefined // The assertion is malformed.
  }
}
