import { randomBytes } from 'node:crypto'
import { certifyNodeKey } from '@mycelium/rhizomorph'
import { KEY_BYTES } from './constants.ts'

/** Creates the secret key of one side of one bridge. Store it, and use it for nothing else. */
export function createBridgeKey(): Uint8Array {
  return randomBytes(KEY_BYTES)
}

/**
 * Returns the fingerprint of a key, which the other side pins: 64 hexadecimal digits.
 *
 * @throws {RangeError} the key does not have 32 bytes
 */
export function fingerprintOfKey(key: Uint8Array): string {
  return credentialsOf(key).fingerprint
}

/** Returns a key's certificate. Anybody who connects sees it, so it names no network or bridge. */
export function credentialsOf(key: Uint8Array): ReturnType<typeof certifyNodeKey> {
  return certifyNodeKey('bridge', key)
}
