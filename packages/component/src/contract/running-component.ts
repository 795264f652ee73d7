import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { CommandSpecs, Handlers } from '../commands/command-spec.ts'
import type { Finding, Wording } from '../core/findings.ts'
import type { KnownSecret } from '../core/known-secrets.ts'
import type { Metric } from '../core/metric.ts'
import type { Placer } from '../core/placer.ts'
import type { ServiceReport } from '../core/survey.ts'
import type { DrainHooks } from '../services/departure.ts'
import type { Offer } from './node-context.ts'
import type { RenewalHook } from '../services/renewal.ts'
import type { ShutdownHook } from '../services/shutdown.ts'
import type { Implementation } from './service-key.ts'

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
  /** What it gives the node itself, each made with `implement`. */
  readonly hooks?: readonly Implementation[]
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
