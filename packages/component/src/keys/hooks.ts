/** The keys of what the node itself takes from components, and their types. */
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { MirrorInit } from '@mycelium/interface/mirror'
import type { Standalone, StatusPart } from '../contract/component.ts'
import type { NodeDescription, Offer } from '../contract/node-context.ts'
import type { ServiceKey } from '../contract/service-key.ts'
import type { NodeNames } from '../core/node-names.ts'
import type { NodeLabels } from '../core/placement-rules.ts'
import type { Sites } from '../core/sites.ts'
import type { Paths } from '../machine/paths.ts'
import type { CommandTracer } from '../services/command-tracer.ts'
import type { Supplier } from '../services/component-loader.ts'
import type { Maintenance } from '../services/departure.ts'
import type { Judge } from '../services/trust.ts'

// The hooks of running components. The node uses the first that it finds.

export const MANAGEMENT_HOOK: ServiceKey<Management> = { name: 'management' }
export const NAMING_HOOK: ServiceKey<Naming> = { name: 'naming' }
export const DISCOVERY_HOOK: ServiceKey<Discovery> = { name: 'discovery' }
export const PROMOTIONS_HOOK: ServiceKey<Promotions> = { name: 'promotions' }
export const MAINTENANCE_HOOK: ServiceKey<Maintenance> = { name: 'maintenance' }
export const TRACER_HOOK: ServiceKey<CommandTracer> = { name: 'tracer' }
/** Returns the sites of the machines. It must not block. */
export const SITES_HOOK: ServiceKey<() => Sites> = { name: 'sites' }
/** It is behind the `trust` of all components. List it in `startsFor`. */
export const JUDGE_HOOK: ServiceKey<Judge> = { name: 'judge' }
/**
 * The node asks it for commands that no component declares, while its component has `records`. List
 * it in `startsFor`.
 */
export const SUPPLIER_HOOK: ServiceKey<Supplier> = { name: 'supplier' }

// The hooks of declarations. They run in the process of a command.

/**
 * Returns rows with which `mycelium status` begins for people. It runs once, so it may ask for what
 * would cost too much in each poll of the status. Only built-in components are asked.
 */
export const HEADLINE_HOOK: ServiceKey<
  (init: { readonly paths: Paths } & AbortOptions) => Promise<ReturnType<StatusPart['lines']>>
> = { name: 'headline' }
/** Returns what `up` runs in place of a node, on a non-member that is set up for it. */
export const STANDALONE_HOOK: ServiceKey<(paths: Paths) => Promise<Standalone | undefined>> = {
  name: 'loadStandalone',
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
