import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { CommandSpecs, Handlers } from './command-spec.ts'
import type { Metric } from './core/metric.ts'
import type { NodeDescription, Offer } from './node-context.ts'
import type { Judge } from './trust.ts'

/** One thing that must be well for the node to serve. */
export interface Check {
  readonly name: string
  readonly ok: boolean
  readonly message: string
}

/** Something that is wrong on one machine, found by a check of the thing itself. */
export interface Fault {
  /** The kind of fault, such as `replica-missing`. */
  readonly name: string
  /** The cause. It is shown after the id of the node, so it does not say "this machine". */
  readonly message: string
  /** What to do. */
  readonly fix: string
}

/**
 * A component in a daemon. It is asked for checks, metrics and status while it starts too, and is
 * disposed of also if it never started, or its start failed.
 */
export interface RunningComponent<
  Specs extends CommandSpecs = CommandSpecs,
> extends Partial<AsyncDisposable> {
  readonly handlers: Handlers<Specs>
  /** Comes into the context of the components that need this one. */
  readonly provides?: object
  /** The node listens by now, and its needs have started. `signal` aborts when it is to end. */
  start?(run: { readonly signal: AbortSignal }): Promise<void> | void
  /** It has work that outlasts its commands, and is not ended. */
  isBusy?(): boolean
  /** What the network may lose if this node leaves or gets another id, as `the key of X`. */
  irreplaceable?(): Promise<readonly string[]>
  /**
   * What the network loses for good when that member is gone, in the words of `irreplaceable`.
   * `revoke` and `leave` name it, and never refuse because of it.
   */
  lostWith?(node: NodeId, options: AbortOptions): Promise<readonly string[]>
  checks?(): readonly Check[]
  /** `status` shows them on every member. It is called once a second and must not wait. */
  faults?(): readonly Fault[]
  metrics?(): readonly Metric[]
  /** What other nodes find in their {@link Directory}. Asked for twice a second. */
  offers?(): readonly Offer[]
  /** Before the command `status`: looks at what it seldom looks at, for 2 s at most. */
  refresh?(): Promise<void>
  status?(): ComponentStatus
  /** Of the one component by which the network manages its nodes. */
  readonly management?: Management
  /** Of the one component that declares `isJudge`. */
  readonly judge?: Judge
}

export interface ComponentStatus {
  /** As its {@link StatusPart} declares them. */
  readonly fields: object
  /** A few words for the message of a node that is ready. */
  readonly summary?: string
  /** What a person should put right. `status` and `doctor` show them, and the node stays ready. */
  readonly warnings?: readonly {
    readonly name: string
    readonly message: string
    /** What to do. */
    readonly fix: string
  }[]
}

/** What a node itself asks of the network. */
export interface Management {
  /** This node can go on while it reaches no other. */
  isSelfSufficient(): boolean
  /** Why this node has ceased to take part, and what to do. */
  failure(): string | undefined
  /** Resolves when the network answers this node. */
  handOff(options: AbortOptions): Promise<void>
  /** Tells the others what this node is, if that is news. */
  announce(description: NodeDescription): void
  /** Tells them all that it offers, if that is news. */
  offer(offers: readonly Offer[]): void
  /** What nodes have announced. */
  nodes(): readonly (NodeDescription & { readonly node: NodeId })[]
  /** Says whether there are keys with a prefix, after each change of one, until the node stops. */
  watch(prefix: string, changed: (areThere: boolean) => void): void
}
