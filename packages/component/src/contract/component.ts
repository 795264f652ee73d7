import type { AbortOptions, Logger } from '@mycelium/interface'
import type * as z from 'zod'
import type { Advice } from '../cli/advice.ts'
import type { AddCommand } from '../cli/context.ts'
import type { CommandSpecs, Handlers } from '../commands/command-spec.ts'
import type { EventWords } from '../core/event-words.ts'
import type { Metric } from '../core/metric.ts'
import type { Links, NodeContext, OfflineContext, SharedState } from './node-context.ts'
import type { Paths } from '../machine/paths.ts'
import type { PeerDeclaration } from './peer-rule.ts'
import type { NamespacedRecords } from '../records/namespaced.ts'
import type { SharedSecret } from '../records/secret.ts'
import type { RemedyOf } from '../remedy.ts'
import type { RunningComponent } from './running-component.ts'
import type { Implementation, ServiceKey, ServicesOf } from './service-key.ts'
import type { ConfigOf, Configured, Settings, SettingsShape } from './settings.ts'

/**
 * The declaration of a subsystem of the node. Every CLI run imports it, so it is only data:
 * {@link load} imports the code that does the work.
 *
 * @typeParam Shape - its settings
 * @typeParam Needs - what the components in {@link needs} provide
 */
export interface Component<
  Shape extends SettingsShape = SettingsShape,
  Specs extends CommandSpecs = CommandSpecs,
  Needs extends object = object,
> {
  /** The name: 1 to 32 characters of a-z, 0-9 and -, starting with a letter. */
  readonly name: string
  readonly settings?: Settings<Shape>
  /** Its commands. HTTP routes, OpenAPI and audit log entries are derived from them. */
  readonly commands?: Specs
  /**
   * Adds its CLI commands.
   * @default one for each of {@link commands}, with its options
   */
  readonly cli?: AddCommand
  /**
   * The components that it depends on. They precede it in the node's list and run while it does.
   * It may also name services of the node itself.
   */
  readonly needs?: readonly string[]
  /**
   * When it starts. `always`: with the node. `wanted`: on demand, for one of its commands, a
   * record, or a component that needs it. It then stops a minute after the last demand, unless it
   * is busy.
   * @default 'wanted'
   */
  readonly starts?: 'always' | 'wanted'
  /** A key prefix. The component runs while the shared state has a key with this prefix. */
  readonly records?: string
  /**
   * Whether the last known `records` start it on a node that has reached no majority since its own
   * start. They may be long out of date, so this suits only what shows or reports.
   * @default false
   */
  readonly acceptsStale?: boolean
  /**
   * The hooks for which the node starts it. No other component counts for them. Only a built-in
   * component may declare this.
   */
  readonly startsFor?: readonly ServiceKey[]
  /** What it gives the node without running, each made with `implement`. */
  readonly hooks?: readonly Implementation[]
  /**
   * Returns whether its settings, or files of an earlier daemon, require it when the node starts.
   */
  isWantedAtStart?(config: ConfigOf<Shape>, paths: Paths): boolean | Promise<boolean>
  /**
   * Imports its code, once for each daemon process. Absent if it has nothing to run in the daemon.
   */
  load?(): Promise<CreateComponent<Shape, Specs, Needs>>
  /**
   * Imports the declaration of the secrets in its records. Every full node loads it once there is
   * such a record, so it should import little else.
   */
  loadSecret?(): Promise<SharedSecret | readonly SharedSecret[]>
  /**
   * The key prefixes of the records with its secrets.
   * @default {@link records}
   */
  readonly secretRecords?: readonly string[]
  /**
   * Imports the declaration of its records that name a namespace. The node reads them by it without
   * running the component, so it should import little else.
   */
  loadNamespaced?(): Promise<NamespacedRecords>
  /** Imports the declarations of all that other nodes can ask of it. A daemon does not call it. */
  loadPeers?(): Promise<readonly PeerDeclaration[]>
  /** Imports the code that it runs without a daemon. */
  loadOffline?(): Promise<OfflinePart<Specs>>
  /** Its metrics while it is stopped, so that a collector always sees the same names. */
  readonly idleMetrics?: readonly Metric[]
  readonly status?: StatusPart
  readonly words?: Words
  /** What `up` offers to switch on in a new network. */
  readonly offer?: SetupOffer
  /** Prepares its part of `up --dev`. */
  dev?(init: DevInit<Shape>): Promise<DevPart>
  /**
   * Its files in a support bundle, by name. Each is text or a JSON value, and must hold no secrets.
   */
  readonly support?: Readonly<Record<string, (init: SupportInit) => Promise<unknown>>>
}

/** Creates a component for one run. Listeners and background work begin in its `start`. */
export type CreateComponent<
  Shape extends SettingsShape = SettingsShape,
  Specs extends CommandSpecs = CommandSpecs,
  Needs extends object = object,
> = (
  context: NodeContext & Needs,
  config: ConfigOf<Shape>,
) => RunningComponent<Specs> | Promise<RunningComponent<Specs>>

/** A declaration with service keys in place of names. */
export interface KeyedComponent<
  Shape extends SettingsShape,
  Specs extends CommandSpecs,
  Keys extends readonly ServiceKey[],
  Service extends object,
> extends Omit<Component<Shape, Specs>, 'name' | 'needs' | 'load'> {
  /** With a key, the running component has to provide that service. */
  readonly name: string | ServiceKey<Service>
  readonly needs?: Keys
  load?(): Promise<
    (
      context: NodeContext & NoInfer<ServicesOf<Keys>>,
      config: ConfigOf<Shape>,
    ) => Providing<Specs, NoInfer<Service>> | Promise<Providing<Specs, NoInfer<Service>>>
  >
}

/** A running component that provides a service. */
export type Providing<
  Specs extends CommandSpecs,
  Service extends object,
> = RunningComponent<Specs> & (object extends Service ? unknown : { readonly provides: Service })

/** Declares a component. The types check that its settings, commands and handlers agree. */
export function defineComponent<
  Shape extends SettingsShape = Record<never, never>,
  const Specs extends CommandSpecs = Record<never, never>,
  Needs extends object = SharedState & Links,
>(component: Component<Shape, Specs, Needs>): Component
/** Declares a component. The types also check what it needs and provides. */
export function defineComponent<
  Shape extends SettingsShape = Record<never, never>,
  const Specs extends CommandSpecs = Record<never, never>,
  const Keys extends readonly ServiceKey[] = [],
  Service extends object = object,
>(component: KeyedComponent<Shape, Specs, Keys, Service>): Component
export function defineComponent(component: {
  readonly name: string | ServiceKey
  readonly needs?: readonly (string | ServiceKey)[]
}): Component {
  const { name, needs } = component
  // Anything but a key stays as it is, so that a node can say what is wrong with it.
  const isKey = (one: unknown): one is ServiceKey => one instanceof Object && 'name' in one
  if (!isKey(name) && !(Array.isArray(needs) && needs.some(isKey))) return component as Component
  const nameOf = (one: string | ServiceKey): string => (isKey(one) ? one.name : one)
  return { ...component, name: nameOf(name), needs: needs?.map(nameOf) ?? [] }
}

/**
 * The part of a component that runs in the CLI process, with exclusive use of the data directory.
 */
export interface OfflinePart<Specs extends CommandSpecs = CommandSpecs> {
  /** Returns the handlers of the commands whose `where` is not `daemon`. */
  handlers?(context: OfflineContext): Handlers<Specs, 'offline'>
  /**
   * Runs before any command, for the component that starts for `JUDGE_HOOK`, so that the network's
   * decisions also apply without a daemon.
   */
  open?(context: OfflineContext): Promise<void>
  /** Like `irreplaceable` of a {@link RunningComponent}, but based only on its files. */
  irreplaceable?(context: OfflineContext): Promise<readonly string[]>
  /** Runs right after `init` has created the network with this node as its first member. */
  found?(context: OfflineContext): Promise<void>
}

/** A program that serves a network from a machine that is no member of it. */
export interface Standalone {
  /** Its name in a sentence, such as `the edge 203.0.113.7`. */
  readonly what: string
  /** The TCP ports that the machine's firewall must admit. */
  readonly ports: readonly number[]
  /** Runs it until `signal` aborts. Rejects if it cannot start or go on. */
  run(deps: { readonly logger: Logger; readonly signal: AbortSignal }): Promise<void>
  /** Checks whether another process of this machine runs it. */
  isRunning(): Promise<boolean>
}

/** What a component adds to the output of `status`. */
export interface StatusPart {
  readonly fields: z.ZodRawShape
  /** Returns the rows shown to people. A label is one word of at most 8 letters. */
  lines(status: object): readonly (readonly [label: string, text: string])[]
  /** Returns what it adds to the closing lines of a node's first start, if anything. */
  advice?(status: object): Advice | undefined
}

/** A feature that is off until the creator of a network agrees to it. */
export interface SetupOffer {
  /** One lower-case word. The flags `--NAME` and `--no-NAME` of `up` answer the question. */
  readonly name: string
  /** The help text of `--NAME`. */
  readonly description: string
  readonly question: string
  /** Switches the feature on in the running node. Resolves to a sentence that says so. */
  accept(init: { readonly paths: Paths; readonly signal: AbortSignal }): Promise<string>
}

/** How a component's errors and events are presented to people. */
export interface Words extends EventWords {
  /**
   * The exit code for each error code.
   * @default 1
   */
  readonly exitCodes?: Readonly<Record<string, number>>
  readonly remedyOf?: RemedyOf
}

export interface DevInit<Shape extends SettingsShape = SettingsShape> extends Configured<Shape> {
  /** Where the network's data is kept. Undefined if the data is deleted with the network. */
  readonly keptIn: string | undefined
  readonly signal: AbortSignal
}

/** A component's part of a dev network. It is disposed of when that network stops. */
export interface DevPart extends Partial<AsyncDisposable> {
  /** Settings for the dev network. Flags override them. */
  readonly values?: Readonly<Record<string, unknown>>
  /** What does not work on this machine, and how to fix it. */
  readonly lack?: string | undefined
  /** Commands to suggest to the user first. */
  readonly steps?: readonly (readonly [command: string, what: string])[]
}

export interface SupportInit extends AbortOptions {
  readonly paths: Paths
  readonly onProgress: (line: string) => void
}
