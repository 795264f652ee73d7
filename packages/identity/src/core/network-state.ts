import type { Foundation } from './foundations.ts'
import type { Mandate } from './quorum-policy.ts'
import type {
  Certificate,
  Crypto,
  Fact,
  Genesis,
  KeyRotation,
  NetworkId,
  RefusalReason,
  UnixSeconds,
} from './model.ts'

/**
 * A member's view of its network, derived from the genesis and the facts. The same facts give the
 * same state in any order.
 */
export interface NetworkState {
  readonly network: NetworkId
  readonly genesis: Genesis
  /** SHA-256 of the genesis envelope's body. */
  readonly genesisHash: Uint8Array
  /** The valid rotations of the network key, in order. */
  readonly rotations: readonly KeyRotation[]
  /** Public keys that may issue facts and certificates, ascending. */
  readonly authorities: readonly Uint8Array[]
  /** Returns the one or two network keys that are valid at `now`, newest first. */
  networkKeys(now: UnixSeconds): readonly Uint8Array[]
  /** Returns the SHA-256 of the one or two isolation keys valid at `now`, newest first. */
  isolationHashes(now: UnixSeconds): readonly Uint8Array[]
  /** The valid facts that others depend on: added authorities and network key rotations. */
  readonly foundations: readonly Foundation[]
  /** The time of the last isolation key rotation, or 0. The next one must be dated later. */
  readonly isolationRotatedAt: UnixSeconds
  /**
   * Checks whether a certificate envelope makes `subject` a member at `now`. It needs the
   * signatures of `authorityThreshold` different nodes, each of which
   * - is an authority, or was one at the certificate's `notBefore`, and
   * - is not revoked as compromised, because a stolen key can backdate a certificate.
   *
   * A certificate from before a network key rotation stays valid until it expires, or after an
   * emergency rotation until the overlap ends.
   */
  checkCertificate(
    envelope: Uint8Array,
    subject: Uint8Array,
    now: UnixSeconds,
  ): { readonly certificate: Certificate } | { readonly refused: RefusalReason }
  isNodeRevoked(publicKey: Uint8Array): boolean
  /** Returns true if the node was revoked with the reason `compromised`. */
  isNodeCompromised?(publicKey: Uint8Array): boolean
  isCertificateRevoked(serial: Uint8Array): boolean
  /** Returns the envelope of a fact that revokes the certificate or its node, if there is one. */
  revocationOf?(certificate: Certificate): Uint8Array | undefined
  /**
   * Lets {@link revocationOf} know a revocation if it would count, without adding it. So a node
   * learns of its own. Returns false if the envelope is no revocation.
   */
  noteRevocation?(envelope: Uint8Array): boolean
  /** Returns true if the token was used or revoked. */
  isTokenSpent(tokenId: Uint8Array): boolean
  /**
   * Adds the envelope of a fact. The main verdicts are:
   * - `added`: it counts.
   * - `overruled`: a removal invalidates it, or its issuer equivocated on its number. It is kept
   *   anyway, because all members must evaluate it and it may count later.
   * - `held`: it may be kept once the facts that it depends on arrive. Until then it is only in
   *   memory, and the oldest are evicted.
   */
  add(envelope: Uint8Array, now: UnixSeconds): FactVerdict
  /** Returns the highest fact number ever added for this issuer, or 0. */
  lastNumberOf(publicKey: Uint8Array): number
  /** The number of kept facts. */
  readonly factCount: number
  /** The number of held facts. */
  readonly heldCount: number
  /** Returns the envelopes of the kept facts, in an order in which each could be added. */
  facts(): readonly Uint8Array[]
  /** Summarises the kept facts, for `missing` on another member. See `fact-vector.ts`. */
  vector(): ReadonlyMap<string, number>
  /** Returns up to `bytesMax` of the envelopes that a member with this vector lacks. */
  missing(vector: ReadonlyMap<string, number>, bytesMax: number): readonly Uint8Array[]
}

/** A network state that a quorum policy ({@link Mandate}) can restrict. */
export interface MandatedState extends NetworkState {
  /** The policy in force. Without one, the signatures of authorities are enough. */
  readonly mandate: Mandate | undefined
  /** Sets the policy. Facts that it does not permit are held. Returns the envelopes it releases. */
  obey(mandate: Mandate | undefined): readonly Uint8Array[]
  /** The effective facts about members and keys, oldest first, each with its permit. */
  readonly acts: readonly { readonly fact: Fact; readonly permit: string }[]
}

export type FactVerdict =
  | {
      readonly verdict: 'added' | 'overruled'
      /** Envelopes of held facts that became kept. Store and forward them like this one. */
      readonly released: readonly Uint8Array[]
    }
  | { readonly verdict: 'known' }
  | { readonly verdict: 'held' }
  | { readonly verdict: 'refused'; readonly why: string }

export interface NetworkStateDeps {
  readonly crypto: Crypto
}

export interface NetworkStateInit {
  /** The envelope of the genesis. */
  readonly genesis: Uint8Array
  /** Envelopes of key rotations. Those contained in facts can be omitted. */
  readonly rotations?: readonly Uint8Array[]
  /** Envelopes of facts. Those that are not kept are held, or dropped if they can never count. */
  readonly facts?: readonly Uint8Array[]
  /**
   * True if this node verified the facts before it stored them. That skips verification (100 us
   * each).
   * @default false
   */
  readonly areFactsVerified?: boolean
}
