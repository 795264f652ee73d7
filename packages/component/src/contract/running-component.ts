import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { MirrorInit } from '@mycelium/interface/mirror'
import type { CommandSpecs, Handlers } from '../commands/command-spec.ts'
import type { CommandTracer } from '../services/command-tracer.ts'
import type { Supplier } from '../services/component-loader.ts'
import type { Finding, Wording } from '../core/findings.ts'
import type { KnownSecret } from '../core/known-secrets.ts'
import type { Metric } from '../core/metric.ts'
import type { NodeNames } from '../core/node-names.ts'
import type { NodeLabels } from '../core/placement-rules.ts'
import type { Placer } from '../core/placer.ts'
import type { Sites } from '../core/sites.ts'
import type { ServiceReport } from '../core/survey.ts'
import type { DrainHooks, Maintenance } from '../services/departure.ts'
import type { NodeDescription, Offer } from './node-context.ts'
import type { RenewalHook } from '../services/renewal.ts'
import type { ShutdownHook } from '../services/shutdown.ts'
import type { Judge } from '../services/trust.ts'

/** A readiness check, which must pass for the node to serve. */
export interface Check {
  readonly name: string
  readonly ok: boolean
  readonly message: string
  /** The remedy that the message shows. It becomes the `fix` of the finding `check-failed`. */
  readonly remedy?: string | undefined
}

/** Something that is wrong on one machine, found by a check of the thing itself. */
export interface Fault {
  /** The kind of fault, such as `replica-missing`. */
  readonly name: string
  /** The cause. It is shown after the id of the node, so it does not say "this machine". */
  readonly message: string
  /** How to fix it. */
  readonly fix: string
  /** What it concerns. Faults of one name cause separate alerts only if this differs. */
  readonly subject?: string
  /** True if something does not work. Otherwise it is a warning. */
  readonly isCritical?: boolean
  /** Without it, the first line of the verdict has the whole message. */
  readonly wording?: Wording
}

/**
 * A component that runs in a daemon. Its checks, metrics and status may be read while it is
 * starting. It is disposed of even if it never started or its start failed.
 */
export interface RunningComponent<Specs extends CommandSpecs = CommandSpecs>
  extends Partial<AsyncDisposable>, DrainHooks, RenewalHook {
  readonly handlers: Handlers<Specs>
  /** What it adds to the context of the components that need it. */
  readonly provides?: object
  /**
   * Starts it, once the node is listening and its dependencies have started. `signal` aborts when
   * it should stop.
   */
  start?(run: { readonly signal: AbortSignal }): Promise<void> | void
  /** Runs when the daemon is asked to stop, while all components still run. */
  beforeStop?(): Promise<void>
  /** Its part in a shutdown of the whole network. */
  readonly shutDown?: ShutdownHook['shutDown']
  /**
   * Returns true while it has work that outlasts its commands, which keeps it from being stopped.
   */
  isBusy?(): boolean
  /**
   * Lists what the network may lose if this node leaves or changes its id, such as `the key of X`.
   */
  irreplaceable?(): Promise<readonly string[]>
  /**
   * Lists what the network loses permanently without that member, worded like `irreplaceable`.
   * `revoke` and `leave` report it, but never refuse because of it.
   */
  lostWith?(node: NodeId, options: AbortOptions): Promise<readonly string[]>
  /**
   * Takes the next steps that give this node what its files held under its `former` id. It is
   * called on the components that start with the node, before that id is revoked.
   * @returns what it still waits for; it is called until that is nothing, and after each restart
   */
  inherit?(former: NodeId, options: AbortOptions): Promise<readonly string[]>
  /** Lists what it runs or stores for the network on this node, such as `the VM web`. */
  work?(): readonly string[]
  /** Lists what stops or is lost if this full node becomes a light node, worded like `work`. */
  fullNodeWork?(): readonly string[]
  /** Its part in `capacity` and `rebalance`, if the network needs machines for its work. */
  readonly placer?: Placer
  /** Checks the services that it runs in the whole network, for the verdict. It changes nothing. */
  survey?(options: AbortOptions): Promise<readonly ServiceReport[]>
  /** Returns true for a node that it has seen miscompute. `trust` then ranks that `unproven`. */
  distrusts?(node: NodeId): boolean
  checks?(): readonly Check[]
  /**
   * Returns what is wrong now, as `defineFindings` makes it. It must not block. A poll happens once
   * a second, and needs only the findings that have a delay or the scope `machine`.
   */
  findings?(asked: { readonly isPoll: boolean }): readonly Finding[]
  /** Like `findings` with the scope `machine`, for faults whose kind is not declared. */
  faults?(): readonly Fault[]
  metrics?(): readonly Metric[]
  /**
   * Returns the services that other nodes find in their {@link Directory}. Called twice a second.
   */
  offers?(): readonly Offer[]
  /** Returns the members that need a link even in a large network and while nothing is sent. */
  partners?(): readonly NodeId[]
  /** Refreshes rarely polled information before the `status` command. It gets at most 2 s. */
  refresh?(): Promise<void>
  status?(): ComponentStatus
  /** Lists the secrets that a revoked member knows, for `revoke`. It needs no majority. */
  secretsKnownTo?(node: NodeId, options: AbortOptions): Promise<readonly KnownSecret[]>
  /** Set only by the component that manages the network's nodes. */
  readonly management?: Management
  /** Set only by the component that names the network's nodes. */
  readonly naming?: Naming
  /** Set only by the component that finds the sites of machines. It must not block. */
  readonly sites?: () => Sites
  /** Set only by the component that knows where the members are. */
  readonly discovery?: Discovery
  /** Set only by the component that declares `isJudge`. */
  readonly judge?: Judge
  /** Set only by the component that declares `isSupplier`. */
  readonly supplier?: Supplier
  /** Set only by the component that promotes and demotes light nodes. */
  readonly promotions?: Promotions
  /** Set only by the component that drains machines. */
  readonly maintenance?: Maintenance
  /** Set only by the component that sends traces. */
  readonly tracer?: CommandTracer
}

/** Whether a light node takes new work, and why. */
export interface MemberPromotion {
  readonly isPromoted: boolean
  /** The words that follow "promoted" or "demoted", such as `by command`. */
  readonly reason: string
}

/** What the node itself needs from the component that promotes and demotes light nodes. */
export interface Promotions {
  takesWork(): boolean
  /** Returns the promotions that a command or thresholds have decided, by node. */
  all(): ReadonlyMap<NodeId, MemberPromotion | undefined>
}

export interface ComponentStatus {
  /** The fields that its {@link StatusPart} declares. */
  readonly fields: object
  /** A few words for the status message of a ready node. */
  readonly summary?: string
  /** Like `findings` with the scope `network`, for warnings whose kind is not declared. */
  readonly warnings?: readonly {
    readonly name: string
    readonly message: string
    /** How to fix it. */
    readonly fix: string
    /** What it concerns. Warnings of one name cause separate alerts only if this differs. */
    readonly subject?: string
    /** True if nothing is broken. Such a warning changes no verdict and causes no alert. */
    readonly isAdvice?: boolean
  }[]
}

/** What the node itself needs from the component that names nodes. */
export interface Naming {
  /** Returns the names that this node knows. It must not block, and needs no quorum. */
  names(): NodeNames
  /** Returns what sentences call the nodes: their names, or such as `the former nuc-2`. */
  shownNames?(): NodeNames
  /** Returns the labels that this node knows, in the same way. */
  labels?(): NodeLabels
  /** Reads a node's name, or the last one of a revoked node, from the shared state. */
  lastNameOf?(node: string, options: AbortOptions): Promise<string | undefined>
  /** Resolves when this node has a name, or after a short time without one. */
  untilNamed(): Promise<void>
}

/** What the node itself needs from the component that knows where the members are. */
export interface Discovery {
  /** Announces this node's description, if it has changed. */
  announce(description: NodeDescription): void
  /** Returns the other members that this node has heard of. */
  nodes(): readonly DiscoveredNode[]
  /** Returns the live members that announce themselves as voters. */
  voters?(): readonly NodeId[]
}

export interface DiscoveredNode {
  readonly node: NodeId
  readonly addresses: readonly string[]
  /**
   * `away`: no member reaches it. `offline`: it has been away for 5 minutes. Absent if only its
   * addresses are known.
   */
  readonly state?: 'alive' | 'away' | 'offline'
}

/** What the node itself needs from the component that manages the shared state. */
export interface Management {
  /** Returns whether this node can operate without reaching any other. */
  isSelfSufficient(): boolean
  /** Returns whether this node is a voter. */
  isVoter?(): boolean
  /** Returns why this node has stopped taking part, and how to fix that. */
  failure(): string | undefined
  /** Resolves when the network responds to this node. */
  handOff(options: AbortOptions): Promise<void>
  /** Announces this node's description, if it has changed. */
  announce(description: NodeDescription): void
  /** Announces all services of this node, if they have changed. */
  offer(offers: readonly Offer[]): void
  /** Returns the descriptions that nodes have announced. */
  nodes(): readonly (NodeDescription & { readonly node: NodeId })[]
  /**
   * Reports whether any key has the prefix, after each change to such a key, until the node stops.
   */
  watch(
    prefix: string,
    changed: (areThere: boolean) => void,
    init?: Pick<MirrorInit, 'acceptsStale'>,
  ): void
  /** Reads whether any key has the prefix now. Unlike `watch`, it never lags. */
  hasRecords?(prefix: string, options: AbortOptions): Promise<boolean>
}
