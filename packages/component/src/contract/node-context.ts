import type { Fabric } from '@mycelium/fabric'
import type { AuditEntry, AuditSink, Membership, NetworkId, Signer } from '@mycelium/identity'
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
import type { StatusWarning } from '../core/findings.ts'
import type { History } from '../core/history.ts'
import type { NodeNames } from '../core/node-names.ts'
import type { NodeLabels } from '../core/placement-rules.ts'
import type { Placer } from '../core/placer.ts'
import type { PortUse } from '../core/ports.ts'
import type { Sites } from '../core/sites.ts'
import type { ServiceReport } from '../core/survey.ts'
import type { DrainHooks, DrainState } from '../services/departure.ts'
import type { NamespacedRecords } from '../records/namespaced.ts'
import type { Directories } from '../services/directories.ts'
import type { HeavyWork } from '../core/heavy-work.ts'
import type { RenewalHook } from '../services/renewal.ts'
import type { MemberStatus, NodeStatus } from '../commands/node-commands.ts'
import type { Paths } from '../machine/paths.ts'
import type { ShutdownHook, ShutdownPhase } from '../services/shutdown.ts'
import type { Trust } from '../services/trust.ts'

/** What a component may use while no daemon runs. */
export interface OfflineContext {
  readonly random: Random
  readonly membership: Membership
  readonly audit: AuditSink
  readonly paths: Paths
  /** The directory for the component's own files. The component has to create it. */
  readonly folder: string
}

/** What every component may use in a daemon. */
export interface NodeContext extends OfflineContext {
  /** A clock that keeps running while the machine is suspended. */
  readonly clock: Clock
  readonly logger: Logger
  /** Signs with this node's key. */
  readonly signer: Signer
  /** The 32-byte Ed25519 seed of this node's key, for the certificates of processes and links. */
  readonly seed: Uint8Array
  /** In a large network, its `peers` include the live members that get a link on demand. */
  readonly fabric: Pick<
    Fabric,
    | 'nodeId'
    | 'addresses'
    | 'peers'
    | 'roundTripMs'
    | 'measureRoundTripMs'
    | 'learn'
    | 'checkPeers'
    | 'useOutsideRelay'
  >
  /**
   * Returns a named transport between members. A name yields the same one across component
   * restarts.
   */
  readonly transport: Fabric['transport']
  /** The links of this node, which in a large network do not lead to every member. */
  readonly mesh?: MeshControl
  /** Returns the members as `mycelium nodes` lists them. */
  readonly members: () => readonly MemberStatus[]
  /** Returns the labels of the members. It is much cheaper than `members`. */
  readonly labels?: () => NodeLabels
  /** Returns the site of each machine, once the component that finds them runs. */
  readonly machineSites?: () => Sites | undefined
  /** Returns what sentences call the nodes: their names, or such as `the former nuc-2`. */
  readonly shownNames?: () => NodeNames
  /** Reads a node's name, or the last one of a revoked node, from the shared state. */
  readonly lastNameOf?: (node: string, options: AbortOptions) => Promise<string | undefined>
  /** Returns whether a member, including this one, reports a fault of its data disk. */
  readonly hasDiskFault?: (node: NodeId) => boolean
  /** The queue in which all components of this machine wait with boots, copies and scrubs. */
  readonly heavyWork?: HeavyWork
  /** Returns the warnings of `status`, which include the faults of all connected members. */
  readonly warnings?: () => (NonNullable<NodeStatus['warnings']>[number] &
    Pick<StatusWarning, 'wording'>)[]
  /** Returns true once a member has refused this node because it is revoked. */
  readonly isSelfRevoked?: () => boolean
  readonly history?: History
  /** Decides whether a path from a peer or from the shared state may be used. */
  readonly directories?: Directories
  /** The work of this node, across all components. */
  readonly workload?: Workload
  /** Runs a command of this node as if it came over the socket, with validation and auditing. */
  readonly call: (name: string, input: object, options: AbortOptions) => Promise<unknown>
  /** Audits a refusal. Those of one caller are summed, so that it cannot flood the log. */
  readonly auditRefusal?: (caller: string, entry: AuditEntry) => void
  /** Returns the records with namespaces that the components declare, in their order. */
  readonly declaredNamespaced?: () => Promise<readonly NamespacedRecords[]>
  /** Which nodes may get work and data, and what the network has decided. */
  readonly trust: Trust
  /** The multiaddrs that the node is configured to listen on. */
  readonly listen: readonly string[]
  /** The fixed TCP ports that the settings of all components name. */
  readonly fixedPorts?: readonly PortUse[]
  /** True if this node relays between members that cannot reach each other. */
  readonly isRelay: boolean
  /** True if nothing should outlive this daemon, as in a dev network. */
  readonly isTemporary: boolean
  /** True under `up --dev`, even if its data is kept. It must expose nothing by itself. */
  readonly isDev?: boolean
  readonly version: string
}

/** Tells and steers which members this node keeps links to. */
export interface MeshControl extends Pick<Fabric, 'limitLinks' | 'isReachable'> {
  /** Returns true while this node keeps links to only some of the members. */
  isPartial(): boolean
  /** Returns the live members that announce themselves as voters. This grants them no right. */
  voters(): readonly NodeId[]
  /** Returns the members that components and the configuration want a lasting link to. */
  partners(): readonly NodeId[]
  /** Returns true if this node votes on the shared state. */
  isVoter(): boolean
}

/** Whether a node takes work, and what work it has. Its hooks call those of all components. */
export interface Workload extends DrainHooks, RenewalHook {
  /** Returns false on a drained, demoted or revoked node. A component then offers nothing new. */
  takesWork(): boolean
  /** Returns why a member, including this one, is out of service, if it is. */
  drainOf?(node: NodeId): DrainState | undefined
  /** Calls the `shutDown` of all components. */
  readonly shutDown?: ShutdownHook['shutDown']
  /** Returns how far a shutdown of the whole network has come, if one is under way. */
  shutdownPhase?(): ShutdownPhase | undefined
  /** Returns the `work` of all running components. */
  work(): readonly string[]
  /** Returns the `irreplaceable` of all components. */
  irreplaceable?(): Promise<readonly string[]>
  /** Calls the `inherit` of all components, and returns what they wait for. */
  inherit?(former: NodeId, options: AbortOptions): Promise<readonly string[]>
  /** Returns the `fullNodeWork` of all running components. */
  fullNodeWork(): readonly string[]
  /** Returns the `placer` of each component that runs or has records. */
  placers?(options: AbortOptions): Promise<readonly Placer[]>
  /** Returns the `survey` of each component that runs or has records. */
  survey?(options: AbortOptions): Promise<readonly ServiceReport[]>
}

/** The context that `LINKS_SERVICE` adds. */
export interface Links {
  readonly channels: BulkChannelProvider
}

/** The context that `STATE_SERVICE` adds. */
export interface SharedState {
  readonly state: KeyValueState
  readonly leases: FencingLeases
  readonly directory: Directory
}

/** All that the component `state` provides to every other. */
export interface StateService extends SharedState {
  readonly network: NetworkId
  /** Runs `ask`. If it fails for lack of a quorum, the error says so and how to fix it. */
  readonly askState: <Result>(ask: () => Promise<Result>) => Promise<Result>
}

/** What a node announces about itself. */
export interface NodeDescription {
  readonly addresses: readonly string[]
  readonly nodeType: string
  readonly roles: readonly string[]
  readonly version: string
  /** The number of CPU cores, or 0 if not announced. */
  readonly cores: number
  readonly memoryBytes: number
}

/** A service that this node offers. */
export interface Offer {
  readonly service: string
  /**
   * The service's multiaddrs.
   * @default none: it is reached through its node
   */
  readonly endpoints?: readonly string[]
  /** The service's capabilities, under names that its users agree on. */
  readonly details?: Readonly<Record<string, readonly string[]>>
}

/** An offer as the directory lists it, with the node that made it. */
export interface KnownOffer extends Offer {
  readonly node: NodeId
  readonly endpoints: readonly string[]
  /** True if the offering node is this one or is reachable. */
  readonly isReached: boolean
  /** The result of the offer's health probe, if it has one. */
  readonly health?: 'passing' | 'failing'
}

/** This node's view of the announced nodes and their services. */
export interface Directory {
  node(node: NodeId): NodeDescription | undefined
  offersOf(service: string): readonly KnownOffer[]
  /** Calls `changed` after each change of a node's or a service's record, until `signal` aborts. */
  watch?(changed: () => void, signal: AbortSignal): void
}
