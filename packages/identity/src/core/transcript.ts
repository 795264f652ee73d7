/**
 * The data that the handshake's MACs and signatures cover. Each includes the sender's role, so that
 * a reflected message proves nothing, and the hash of both hellos and both TLS-authenticated keys,
 * so that it is valid on no other connection.
 */
import { encodeCanonical } from '../wire.ts'
import type { Crypto, KeyRotation, NetworkId } from './model.ts'

export type HandshakeRole = 'initiator' | 'responder'

export interface TranscriptInit {
  /** The hello frames as sent. They contain the versions, mode, nonces and token id. */
  readonly initiatorHello: Uint8Array
  readonly responderHello: Uint8Array
  /** The public keys that the encrypted connection authenticated, as this side sees them. */
  readonly initiatorKey: Uint8Array
  readonly responderKey: Uint8Array
}

/** Returns the transcript hash: 32 bytes that are unique to a connection and equal at both ends. */
export function transcriptOf(crypto: Crypto, init: TranscriptInit): Uint8Array {
  return crypto.sha256(
    encodeCanonical([
      'mycelium/transcript/1',
      init.initiatorHello,
      init.responderHello,
      init.initiatorKey,
      init.responderKey,
    ]),
  )
}

/** Returns the MAC that proves an isolation key. */
export function isolationMac(
  crypto: Crypto,
  { key, role, transcript }: { key: Uint8Array; role: HandshakeRole; transcript: Uint8Array },
): Uint8Array {
  return crypto.hmacSha256(key, encodeCanonical(['mycelium/isolation/1', role, transcript]))
}

/** Returns the MAC that proves a token's secret. `key` comes from `tokenKeyOf`. */
export function joinMac(
  crypto: Crypto,
  init: {
    key: Uint8Array
    role: HandshakeRole
    transcript: Uint8Array
    network: NetworkId
  },
): Uint8Array {
  return crypto.hmacSha256(
    init.key,
    encodeCanonical(['mycelium/join/1', init.role, init.transcript, init.network]),
  )
}

export interface ClaimInit {
  readonly role: HandshakeRole
  readonly transcript: Uint8Array
  readonly network: NetworkId
  readonly genesisHash: Uint8Array
  readonly rotations: number
  readonly chain: Uint8Array
  readonly certificate: Uint8Array
}

/** Returns the `handshake` document that a node signs with its key. */
export function claimBody(crypto: Crypto, init: ClaimInit): Uint8Array {
  return encodeCanonical([
    init.role,
    init.transcript,
    init.network,
    init.genesisHash,
    init.rotations,
    init.chain,
    crypto.sha256(init.certificate),
  ])
}

/**
 * Returns the statement that a node's new key signs: that it replaces the old key in this network.
 */
export function nodeRotationBody(init: {
  readonly network: NetworkId
  readonly oldKey: Uint8Array
  readonly newKey: Uint8Array
}): Uint8Array {
  return encodeCanonical(['mycelium/node-rotation/1', init.network, init.oldKey, init.newKey])
}

/** Hashes the new keys of the first `count` rotations, which may be none. */
export function keyChainHash(
  crypto: Crypto,
  rotations: readonly KeyRotation[],
  count: number,
): Uint8Array {
  return crypto.sha256(
    encodeCanonical([
      'mycelium/key-chain/1',
      ...rotations.slice(0, count).map(({ newKey }) => newKey),
    ]),
  )
}

/** Derives the session id, which is equal at both ends and need not be secret. */
export function sessionIdOf(crypto: Crypto, transcript: Uint8Array, bytes: number): Uint8Array {
  return crypto.sha256(encodeCanonical(['mycelium/session/1', transcript])).slice(0, bytes)
}
