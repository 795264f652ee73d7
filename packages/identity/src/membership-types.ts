import type { ConnectionEncrypter } from '@libp2p/interface'
import type { AbortOptions, Clock, Logger, NodeId, Random, TypedEvents } from '@mycelium/interface'
import type { AuditSink } from './core/audit-entry.ts'
import type { CoSignRequest } from './core/co-sign.ts'
import type {
  Certificate,
  KeyRotation,
  NetworkId,
  NodeType,
  RefusalReason,
  RevocationReason,
  TrustSource,
  UnixSeconds,
} from './core/model.ts'
import type { NetworkState } from './core/network-state.ts'
import type { PeerAddresses } from './core/welcome.ts'
import type { EncrypterComponents } from './connection-encrypter.ts'
import type { MembershipComponents, MembershipService } from './membership-service.ts'
import type { IdentityStore } from './store.ts'

export interface MembershipDeps {
  /** The store of the identity. The membership disposes of it. */
  readonly store: IdentityStore
  /** @default the system clock */
  readonly clock?: Clock
  /** @default the system's CSPRNG */
  readonly random?: Random
  /**
   * Receives security events.
   * @default none
   */
  readonly audit?: AuditSink
  /**
   * Supplies the trust scores of peers.
   * @default all scores are unknown
   */
  readonly trust?: TrustSource
  /** @default none */
  readonly logger?: Logger
}

export interface MembershipInit {
  /**
   * Encrypts private keys at rest.
   * @default none; only the file mode protects them
   */
  readonly passphrase?: string
  /**
   * The compatibility versions that the program supports.
   * @default 1 to 1
   */
  readonly versions?: { readonly min: number; readonly max: number }
  /**
   * Decides whether this authority co-signs a request that has passed all checks. Only used with a
   * threshold above 1.
   * @default always true
   */
  readonly approve?: (request: CoSignRequest, requester: NodeId) => boolean | Promise<boolean>
}

export interface CreateNetworkInit {
  /** The display name, 1..64 characters. */
  readonly name: string
  /**
   * The type of this node.
   * @default 'sclerotium-dedicated'
   */
  readonly nodeType?: NodeType
  /**
   * The roles of this node, at most 16.
   * @default none
   */
  readonly roles?: readonly string[]
  /**
   * The lowest compatibility version that is admitted.
   * @default the lowest that we support
   */
  readonly compatibility?: number
  /**
   * The number of signatures that a certificate or a change of authorities needs. Above 1, one
   * stolen machine cannot admit anyone, but more machines must be reachable to admit and renew.
   * @default 1
   */
  readonly authorityThreshold?: number
  /**
   * The score, out of 1000, that a node must exceed to be admitted.
   * @default 700
   */
  readonly admissionThreshold?: number
  /** Days between scheduled rotations of the network key. @default 90 */
  readonly rotationDays?: number
}

export interface CreateTokenInit {
  /**
   * The token's lifetime, up to 30 days.
   * @default 1 hour
   */
  readonly ttlMs?: number
  /**
   * The type of the joining node.
   * @default 'sclerotium-dynamic'
   */
  readonly nodeType?: NodeType
  /**
   * The roles of the joining node, at most 16.
   * @default none
   */
  readonly roles?: readonly string[]
  /**
   * The multiaddrs of this node.
   * @default those on which its libp2p node listens
   */
  readonly addresses?: readonly string[]
}

export interface CreatedToken {
  /** The secret token. Anyone who has it can join, once. */
  readonly text: string
  /** The token's id in hex, for use where the secret must not appear. */
  readonly id: string
  readonly expiresAt: UnixSeconds
}

export interface TokenInfo {
  readonly id: string
  readonly expiresAt: UnixSeconds
  readonly nodeType: NodeType
  readonly roles: readonly string[]
  readonly state: 'open' | 'used' | 'expired' | 'revoked'
  readonly usedBy?: NodeId
}

export interface JoinInit extends AbortOptions {
  /** Dials a multiaddr that ends with `/p2p/<id>`: `(a) => node.dial(multiaddr(a))`. */
  dial(address: string, options: AbortOptions): Promise<unknown>
}

export interface MembershipStatus {
  readonly node: NodeId
  /** Absent if this node is not a member of a network. */
  readonly network?: {
    readonly id: NetworkId
    readonly name: string
    readonly certificate: Certificate
    /** True if its certificate has expired. Open connections stay, but new ones are refused. */
    readonly isDegraded: boolean
    readonly isAuthority: boolean
    /** True while this node is still fetching an isolation key from other members. */
    readonly lacksIsolationKey: boolean
    readonly authorities: readonly NodeId[]
    readonly authorityThreshold: number
    readonly rotations: number
    /** The number of kept facts. */
    readonly facts: number
    /** The number of facts that wait for other facts before they are kept. */
    readonly factsHeld: number
  }
  readonly members: readonly MemberSession[]
}

/** A member that is connected, or was a moment ago. */
export interface MemberSession {
  readonly node: NodeId
  readonly nodeType: NodeType
  readonly roles: readonly string[]
  /** The authentication score, out of 1000. */
  readonly score: number
  /** True if its certificate has expired. */
  readonly isDegraded: boolean
  /** The expiry time of its certificate. */
  readonly certificateUntil: UnixSeconds
}

export interface MembershipEvents {
  /** This node admitted another with a token, or itself founded or joined a network. */
  'member:admitted': { readonly node: NodeId; readonly nodeType: NodeType }
  /** A node proved its membership on a connection. */
  'member:proven': MemberSession
  /** This node refused a peer, or a peer refused this node. */
  'member:refused': {
    readonly reason: RefusalReason
    readonly isByPeer: boolean
    readonly address: string
    readonly node?: NodeId
  }
  /** A fact revoked a node, or a certificate of a connected one. */
  'member:revoked': { readonly node?: NodeId; readonly reason: RevocationReason }
  'certificate:renewed': { readonly certificate: Certificate }
  /** A fact became kept, or counts again. Other facts may overrule it. */
  fact: { readonly envelope: Uint8Array; readonly kind: string }
}

/** A node's identity and its membership in a network. */
export interface Membership extends TypedEvents<MembershipEvents>, AsyncDisposable {
  readonly node: NodeId
  readonly publicKey: Uint8Array
  /** The network's state, or `undefined` if this node is not a member. */
  readonly state: NetworkState | undefined
  /** Adds the membership handshake to an encrypter. Pass the result in `connectionEncrypters`. */
  secure<Components extends EncrypterComponents>(
    encryption: (components: Components) => ConnectionEncrypter,
  ): (components: Components) => ConnectionEncrypter
  /** The factory to pass in libp2p's `services`. Use one libp2p node per membership. */
  readonly service: (components: MembershipComponents) => MembershipService
  /**
   * Returns this node's secret key as 64 bytes for `privateKeyFromRaw`. libp2p must use this key.
   */
  nodePrivateKey(): Uint8Array
  status(): MembershipStatus
  /** The certificate that each node has last presented here, even before a restart. */
  readonly lastCertificates?: ReadonlyMap<NodeId, Certificate>
  /**
   * Returns true if a node must join again, because a compromised node has signed the certificate
   * that it last presented here. That never holds for a revoked node, for one that can sign its own
   * certificate, or for one that has never connected to this node.
   */
  isLockedOut?(node: NodeId): boolean
  /** Returns the stored addresses of members, as received when this node joined. */
  peers(): readonly PeerAddresses[]

  /**
   * Founds a network of one node.
   * @throws {MemberAlreadyError} `ERR_IDENTITY_MEMBER_ALREADY`
   */
  createNetwork(init: CreateNetworkInit): Promise<NetworkId>
  /**
   * Proposes a network with several founders, who all sign its genesis. Pass the result, which
   * holds no secret, to each founder in turn for {@link signNetwork}. The proposer then calls
   * {@link foundNetwork} with the last result, and the others join with a token.
   *
   * @param founders - all founders except this node
   */
  proposeNetwork(init: CreateNetworkInit, founders: readonly NodeId[]): Promise<Uint8Array>
  /** @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`: this node is not a founder */
  signNetwork(proposal: Uint8Array): Promise<Uint8Array>
  /** @throws {SignatureError} `ERR_IDENTITY_SIGNATURE`: not every founder has signed */
  foundNetwork(proposal: Uint8Array): Promise<NetworkId>

  /** @throws {NotAuthorityError} `ERR_IDENTITY_NOT_AUTHORITY` */
  createToken(init?: CreateTokenInit): Promise<CreatedToken>
  tokens(): readonly TokenInfo[]
  /** Revokes a token by its hex id. Resolves to false if this node has no such token. */
  revokeToken(id: string): Promise<boolean>
  /**
   * Joins a network with a token.
   *
   * @throws {TokenError} `ERR_IDENTITY_TOKEN`
   * @throws {TokenExpiredError} `ERR_IDENTITY_TOKEN_EXPIRED`
   * @throws {TokenForeignError} `ERR_IDENTITY_TOKEN_FOREIGN`: this node is in another network
   * @throws {MemberAlreadyError} `ERR_IDENTITY_MEMBER_ALREADY`
   * @throws {JoinError} `ERR_IDENTITY_JOIN`
   */
  join(token: string, init: JoinInit): Promise<NetworkId>

  /**
   * Revokes a node or one certificate. Members close its connections as soon as they hear of it.
   * Revoking a node as `compromised` also rotates the isolation key.
   */
  revoke(
    target: { readonly node: NodeId } | { readonly serial: Uint8Array },
    reason: RevocationReason,
  ): Promise<void>
  /**
   * Gives the node a new key, and so a new id, with the same certificate fields and authority role.
   * It applies from the next start: stop the libp2p node, dispose of this object, and create both
   * again. The old certificate stays valid until it expires, at most 7 days, so revoke a stolen key
   * instead.
   *
   * @returns the node's new id
   * @throws {ThresholdError} `ERR_IDENTITY_THRESHOLD`: too few authorities are reachable
   */
  rotateNodeKey(): Promise<NodeId>
  /**
   * `scheduled` needs the network key, which the founder has. `emergency` needs the authorities.
   */
  rotateNetworkKey(cause: KeyRotation['cause']): Promise<void>
  rotateIsolationKey(): Promise<void>
  /**
   * Adds facts from a source other than a connection, such as the shared state. Facts of
   * authorities are kept, forwarded and evaluated with the rest; others are ignored. Resolves when
   * they are durable.
   *
   * @throws {NotMemberError} `ERR_IDENTITY_NOT_MEMBER`
   */
  learnFacts(envelopes: readonly Uint8Array[]): Promise<void>
  /**
   * Renews the certificate now.
   * @throws {ThresholdError} too few authorities are reachable
   */
  renew(): Promise<void>
  /** Notifies an authority and forgets the network. Resolves to false if none acknowledged it. */
  leave(): Promise<boolean>
}
