/**
 * The types of the signed documents, and of the cryptography that the cores need.
 *
 * Documents are sent and stored exactly as they were signed: canonical CBOR (RFC 8949, section
 * 4.2.1) inside an {@link Envelope}. A reader checks the bytes before it decodes them. Public keys
 * (32 bytes) and signatures (64 bytes) follow RFC 8032. Times are seconds since 1970.
 */
import type { NodeId } from '@mycelium/interface'

/** Base58btc of the SHA-256 multihash of the network's first public key. */
export type NetworkId = string & { readonly __networkId: true }

/** Seconds since 1970, an integer. */
export type UnixSeconds = number

/** The cryptography that cores use, without I/O and without secrets. */
export interface Crypto {
  sha256(bytes: Uint8Array): Uint8Array
  hmacSha256(key: Uint8Array, bytes: Uint8Array): Uint8Array
  /** Verifies an Ed25519 signature by the strict rule in `ed25519.ts`. Never throws. */
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean
  /** Compares in constant time if the lengths are equal. */
  equal(one: Uint8Array, other: Uint8Array): boolean
}

/** Signs with a private key that it does not expose. */
export interface Signer {
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array
}

/**
 * The kinds of signed document. Each has its own signing prefix, so that none can pass for another.
 * A `record` is what a member writes into the shared state.
 */
export type DocumentKind =
  | 'genesis'
  | 'certificate'
  | 'fact'
  | 'key-rotation'
  | 'handshake'
  | 'audit'
  | 'record'

/** A document with up to 32 signatures, in strictly ascending order of their keys. */
export interface Envelope {
  /** Canonical CBOR of the document. */
  readonly body: Uint8Array
  readonly signatures: readonly {
    readonly publicKey: Uint8Array
    readonly signature: Uint8Array
  }[]
}

/**
 * The node types. A `sclerotium` is a full node, a `rhizomorph` a light node, a `hypha` a client.
 */
export type NodeType = 'sclerotium-dedicated' | 'sclerotium-dynamic' | 'rhizomorph' | 'hypha'

/** The document that founds a network, signed by the network key and by every genesis node. */
export interface Genesis {
  /** A display name of 1..64 characters. It does not identify the network. */
  readonly name: string
  /** The first network key, from which the network id is derived. */
  readonly networkKey: Uint8Array
  readonly createdAt: UnixSeconds
  /** The public keys of the first authorities: 1..16, ascending. */
  readonly genesisNodes: readonly Uint8Array[]
  /** The compatibility version, a u32. Nodes with disjoint version ranges refuse each other. */
  readonly compatibility: number
  /** The SHA-256 of the first isolation key. */
  readonly isolationHash: Uint8Array
  readonly rotation: { readonly everyDays: number; readonly overlapHours: number }
  readonly quorum: {
    /** How many authorities must sign a certificate or a change of authorities. */
    readonly authorityThreshold: number
  }
  /** The score, out of 1000, that a node must exceed. See `authentication.ts`. */
  readonly trust: { readonly admissionThreshold: number }
}

/** A node's proof of membership, signed by `authorityThreshold` authorities. */
export interface Certificate {
  readonly network: NetworkId
  readonly subject: Uint8Array
  readonly nodeType: NodeType
  /** Up to 16 labels of at most 64 characters, ascending. */
  readonly roles: readonly string[]
  /** Labels with the same limits as {@link roles}. */
  readonly capabilities: readonly string[]
  readonly notBefore: UnixSeconds
  readonly notAfter: UnixSeconds
  /** 16 random bytes. */
  readonly serial: Uint8Array
  /** The number of network key rotations at the time of issue. */
  readonly epoch: number
}

/** One link of the chain from the first network key to the present one. Signed by the old and the
 * new key, in an emergency by the new one and `authorityThreshold` authorities. */
export interface KeyRotation {
  readonly network: NetworkId
  /** The position in the chain, starting at 1. */
  readonly number: number
  readonly oldKey: Uint8Array
  readonly newKey: Uint8Array
  readonly at: UnixSeconds
  /** The old key stays valid until this time. */
  readonly overlapUntil: UnixSeconds
  readonly cause: 'scheduled' | 'emergency'
}

/** The content of a fact. */
export type Statement =
  | {
      readonly kind: 'certificate-revoked'
      readonly serial: Uint8Array
      readonly reason: RevocationReason
    }
  | { readonly kind: 'node-revoked'; readonly node: Uint8Array; readonly reason: RevocationReason }
  | { readonly kind: 'authority-added'; readonly node: Uint8Array }
  /** That authority's facts with a number above `lastNumber` do not count. */
  | { readonly kind: 'authority-removed'; readonly node: Uint8Array; readonly lastNumber: number }
  | { readonly kind: 'token-used'; readonly tokenId: Uint8Array; readonly node: Uint8Array }
  | { readonly kind: 'token-revoked'; readonly tokenId: Uint8Array }
  /** Carries the envelope of a {@link KeyRotation}. */
  | { readonly kind: 'key-rotated'; readonly rotation: Uint8Array }
  | {
      readonly kind: 'isolation-rotated'
      /** The SHA-256 of the new isolation key. The key itself never appears in a fact. */
      readonly isolationHash: Uint8Array
      readonly overlapUntil: UnixSeconds
    }

export type RevocationReason = 'left' | 'removed' | 'compromised'

/**
 * An authority's signed statement to all members. `authority-added` and `authority-removed` need
 * the signatures of `authorityThreshold` authorities.
 */
export interface Fact {
  readonly network: NetworkId
  readonly issuer: Uint8Array
  /** The sequence number among this issuer's facts, starting at 1. */
  readonly number: number
  readonly at: UnixSeconds
  /** The time after which the fact may be discarded. Absent if it is permanent. */
  readonly expiresAt?: UnixSeconds
  readonly statement: Statement
}

/** A decoded join token, as printed by `mycelium token create`. */
export interface JoinToken {
  readonly network: NetworkId
  /** 16 random bytes. */
  readonly tokenId: Uint8Array
  /** 32 random bytes. */
  readonly secret: Uint8Array
  readonly expiresAt: UnixSeconds
  /** The 1..8 nodes that admit the holder, each with at most 16 multiaddrs as text. */
  readonly issuers: readonly { readonly node: NodeId; readonly addresses: readonly string[] }[]
}

/** The reason why a handshake was refused: the first check that failed. */
export type RefusalReason =
  | 'malformed' // a message is unreadable or out of order
  | 'timeout'
  | 'busy' // too many half-open handshakes
  | 'incompatible' // no common compatibility version
  | 'wrong-network' // isolation key not proved, or another genesis
  | 'certificate-missing'
  | 'certificate-invalid' // not signed by enough authorities of this network
  | 'certificate-of-another'
  | 'certificate-expired'
  | 'certificate-not-yet-valid'
  | 'revoked'
  | 'no-possession' // the signature over the transcript is not the subject's
  | 'stale-key-chain' // the peer lacks rotations, or forged some
  | 'distrusted' // the score is too low
  | 'token-unknown'
  | 'token-expired'
  | 'token-used'
  | 'token-proof'
  | 'slowed' // too many failed attempts from this address

/** Supplies a node's scores as integers from 0 to 1000, or `undefined` if unknown. */
export interface TrustSource {
  historyOf(node: NodeId): number | undefined
  consensusOf(node: NodeId): number | undefined
}

/** The reasons for which the issuer of a join code refuses to deliver its token. */
export type CodeRefusal = 'unknown' | 'wrong' | 'locked' | 'expired' | 'used' | 'failed'
