import type { Fabric } from '@mycelium/fabric'
import type { AuditSink, Membership, Signer } from '@mycelium/identity'
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  FencingLeases,
  KeyValueState,
  Logger,
  NodeId,
  Random,
} from '@mycelium/interface'
import type { MemberStatus } from './node-commands.ts'
import type { Paths } from './paths.ts'
import type { Trust } from './trust.ts'

/** What a component may use while no daemon runs. */
export interface OfflineContext {
  readonly random: Random
  readonly membership: Membership
  readonly audit: AuditSink
  readonly paths: Paths
  /** For its own files; it is not made until the component makes it. */
  readonly folder: string
}

/** What every component may use in a daemon. */
export interface NodeContext extends OfflineContext {
  /** It goes on while the machine sleeps. */
  readonly clock: Clock
  readonly logger: Logger
  /** With the key of this node. */
  readonly signer: Signer
  /** That key, Ed25519, 32 bytes: for certificates of processes and links. */
  readonly seed: Uint8Array
  readonly fabric: Pick<Fabric, 'nodeId' | 'addresses' | 'peers' | 'roundTripMs' | 'learn'>
  /** Messages between members. A name gives the same one in each run of a component. */
  readonly transport: Fabric['transport']
  /** As `mycelium nodes` lists them. */
  readonly members: () => readonly MemberStatus[]
  /** Whether a member, this one included, reports a fault of the disk of its data folder. */
  readonly hasDiskFault?: (node: NodeId) => boolean
  /** Carries out a command of this node as if it came over the socket: checked, and audited. */
  readonly call: (name: string, input: object, options: AbortOptions) => Promise<unknown>
  /** Whom to give work and data, and what the network has decided. */
  readonly trust: Trust
  /** Multiaddrs on which the node is to listen. */
  readonly listen: readonly string[]
  /** It forwards between members that cannot reach each other. */
  readonly isRelay: boolean
  /** Nothing is to outlive this daemon, as in a dev network. */
  readonly isTemporary: boolean
  readonly version: string
}

/** Comes with `needs: ['links']`. */
export interface Links {
  readonly channels: BulkChannelProvider
}

/** Comes with `needs: ['state']`. */
export interface SharedState {
  readonly state: KeyValueState
  readonly leases: FencingLeases
  readonly directory: Directory
}

/** What a node says of itself. */
export interface NodeDescription {
  readonly addresses: readonly string[]
  readonly nodeType: string
  readonly roles: readonly string[]
  readonly version: string
  /** 0: not told. */
  readonly cores: number
  readonly memoryBytes: number
}

/** A service of this node. */
export interface Offer {
  readonly service: string
  /** Where: multiaddrs. @default none: by its node */
  readonly endpoints?: readonly string[]
  /** What it can do, by names that those agree on who use it. */
  readonly details?: Readonly<Record<string, readonly string[]>>
}

export interface KnownOffer extends Offer {
  readonly node: NodeId
  readonly endpoints: readonly string[]
  /** Its node is this one, or is connected. */
  readonly isReached: boolean
}

/** Who is what, and offers what, as far as this node has heard. */
export interface Directory {
  node(node: NodeId): NodeDescription | undefined
  offersOf(service: string): readonly KnownOffer[]
}
