/** Node ids and network ids, which are derived from public keys. */
import type { NodeId } from '@mycelium/interface'
import { KEY_BYTES } from '../constants.ts'
import { DocumentError, NodeIdError } from '../errors.ts'
import { bytesOfText, textOf } from '../wire.ts'
import type { Crypto, NetworkId } from './model.ts'

/**
 * The identity multihash prefix (0x00, 36 bytes) of libp2p's protobuf for a 32-byte Ed25519 key.
 */
const NODE_ID_PREFIX: readonly number[] = [0x00, 0x24, 0x08, 0x01, 0x12, 0x20]
/** The SHA-256 multihash prefix. */
const NETWORK_ID_PREFIX: readonly number[] = [0x12, 0x20]

/** The maximum length of 38 bytes in base58btc. */
const ID_CHARS_MAX = 52

/**
 * Returns the libp2p PeerId of an Ed25519 key as text: `12D3KooW...`.
 *
 * @throws {RangeError} `publicKey` is not 32 bytes long
 */
export function nodeIdOf(publicKey: Uint8Array): NodeId {
  checkKey(publicKey)
  return textOf(Uint8Array.from([...NODE_ID_PREFIX, ...publicKey]), 'base58btc') as NodeId
}

/**
 * Returns the public key in a node id.
 *
 * @throws {NodeIdError} `ERR_IDENTITY_NODE_ID`
 */
export function publicKeyOf(node: string): Uint8Array {
  const bytes = bytesAfter(node, NODE_ID_PREFIX)
  if (bytes === undefined) {
    throw new NodeIdError(`not the id of a node with an Ed25519 key: ${shortened(node)}`)
  }
  return bytes
}

/**
 * Returns a network's id, the base58btc SHA-256 multihash of its first public key: `Qm...`.
 *
 * @throws {RangeError} `publicKey` is not 32 bytes long
 */
export function networkIdOf(crypto: Pick<Crypto, 'sha256'>, publicKey: Uint8Array): NetworkId {
  checkKey(publicKey)
  const bytes = Uint8Array.from([...NETWORK_ID_PREFIX, ...crypto.sha256(publicKey)])
  return textOf(bytes, 'base58btc') as NetworkId
}

/**
 * Checks that a string has the form of a network id.
 *
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`
 */
export function parseNetworkId(text: string): NetworkId {
  if (bytesAfter(text, NETWORK_ID_PREFIX) === undefined) {
    throw new DocumentError(`not the id of a network: ${shortened(text)}`)
  }
  return text as NetworkId
}

function bytesAfter(text: string, prefix: readonly number[]): Uint8Array | undefined {
  const bytes = bytesOfText(text, 'base58btc', ID_CHARS_MAX)
  const isOurs =
    bytes?.byteLength === prefix.length + KEY_BYTES &&
    prefix.every((byte, index) => bytes[index] === byte)
  return isOurs ? bytes.slice(prefix.length) : undefined
}

function checkKey(publicKey: Uint8Array): void {
  if (publicKey.byteLength !== KEY_BYTES) {
    throw new RangeError(`publicKey: must be ${KEY_BYTES} bytes (got ${publicKey.byteLength})`)
  }
}

const shortened = (text: string): string =>
  JSON.stringify(text.length > ID_CHARS_MAX ? `${text.slice(0, ID_CHARS_MAX)}...` : text)

/** Returns the public key in a node id, or `undefined` if the string is not a node id. */
export function publicKeyIn(node: string): Uint8Array | undefined {
  try {
    return publicKeyOf(node)
  } catch {
    return undefined
  }
}
