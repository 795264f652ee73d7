import type { AbortOptions } from '@mycelium/interface'
import type * as z from 'zod'
import type { AddCommand } from './cli/context.ts'
import type { CommandSpecs, Handlers } from './command-spec.ts'
import type { EventWords } from './core/event-words.ts'
import type { Metric } from './core/metric.ts'
import type { Links, NodeContext, OfflineContext, SharedState } from './node-context.ts'
import type { Paths } from './paths.ts'
import type { RemedyOf } from './remedy.ts'
import type { RunningComponent } from './running-component.ts'
import type { ConfigOf, Configured, Settings, SettingsShape } from './settings.ts'

/**
 * What a subsystem adds to a node. It is data, which every command line imports: the code that does
 * the work comes by {@link load}.
 *
 * @typeParam Shape - its settings
 * @typeParam Needs - what the components of {@link needs} provide
 */
export interface Component<
  Shape extends SettingsShape = SettingsShape,
  Specs extends CommandSpecs = CommandSpecs,
  Needs extends object = object,
> {
  /** 1 to 32 of a-z, 0-9 and -, the first a letter. */
  readonly name: string
  readonly settings?: Settings<Shape>
  /** Routes, OpenAPI and entries of the audit log are made from them. */
  readonly commands?: Specs
  /** Adds what people type. @default a command for each of {@link commands}, with its options */
  readonly cli?: AddCommand
  /** Components before it in the node's list, which run as long as it does. */
  readonly needs?: readonly string[]
  /**
   * `always`: with the node. `wanted`: by one of its commands, by a record, or by a component that
   * needs it; it ends a minute after the last of them, unless it is busy. @default 'wanted'
   */
  readonly starts?: 'always' | 'wanted'
  /** It is wanted while a key of the shared state begins so. */
  readonly records?: string
  /** It answers for `trust` in the context of all components. @default false */
  readonly isJudge?: boolean
  /** Whether its settings, or what an earlier daemon has left, want it when the node starts. */
  isWantedAtStart?(config: ConfigOf<Shape>, paths: Paths): boolean | Promise<boolean>
  /** Imports its code, once in the life of a daemon. Absent: it has no part in a daemon. */
  load?(): Promise<CreateComponent<Shape, Specs, Needs>>
  /** Imports what it does while no daemon runs. */
  loadOffline?(): Promise<OfflinePart<Specs>>
  /** Its metrics while it does not run: whoever collects them sees the same names at all times. */
  readonly idleMetrics?: readonly Metric[]
  readonly status?: StatusPart
  readonly words?: Words
  /** Prepares its part of `up --dev`. */
  dev?(init: DevInit<Shape>): Promise<DevPart>
  /** Its files of a support bundle, by name: text, or what JSON holds. No secrets. */
  readonly support?: Readonly<Record<string, (init: SupportInit) => Promise<unknown>>>
}

/** Makes a component for one run. What listens or waits begins in its `start`. */
export type CreateComponent<
  Shape extends SettingsShape = SettingsShape,
  Specs extends CommandSpecs = CommandSpecs,
  Needs extends object = object,
> = (
  context: NodeContext & Needs,
  config: ConfigOf<Shape>,
) => RunningComponent<Specs> | Promise<RunningComponent<Specs>>

/** Checks that settings, commands and handlers agree, and gives what a node's list takes. */
export function defineComponent<
  Shape extends SettingsShape = Record<never, never>,
  const Specs extends CommandSpecs = Record<never, never>,
  Needs extends object = SharedState & Links,
>(component: Component<Shape, Specs, Needs>): Component {
  // SAFETY: a node gives each component its own settings, inputs and needs.
  return component as unknown as Component
}

/** What a component does in the process of a command, which has the data folder for itself. */
export interface OfflinePart<Specs extends CommandSpecs = CommandSpecs> {
  /** Of its commands whose `where` is not `daemon`. */
  handlers?(context: OfflineContext): Handlers<Specs, 'offline'>
  /** Of the judge, before any command: what the network has decided holds without a daemon too. */
  open?(context: OfflineContext): Promise<void>
  /** As that of a {@link RunningComponent}, by its files alone. */
  irreplaceable?(context: OfflineContext): Promise<readonly string[]>
  /** `init` has just made the network, with this node as its first member. */
  found?(context: OfflineContext): Promise<void>
}

/** What a component adds to the answer of `status`. */
export interface StatusPart {
  readonly fields: z.ZodRawShape
  /** For people, each with a word of at most 8 letters before it. */
  lines(status: object): readonly (readonly [label: string, text: string])[]
}

/** How errors and events of a component are told to people. */
export interface Words extends EventWords {
  /** By code of an error. @default 1 */
  readonly exitCodes?: Readonly<Record<string, number>>
  readonly remedyOf?: RemedyOf
}

export interface DevInit<Shape extends SettingsShape = SettingsShape> extends Configured<Shape> {
  /** Where the data of the network stays; absent: it goes with the network. */
  readonly keptIn: string | undefined
  readonly signal: AbortSignal
}

/** Disposed of when the dev network has ended. */
export interface DevPart extends Partial<AsyncDisposable> {
  /** Settings; flags go before them. */
  readonly values?: Readonly<Record<string, unknown>>
  /** What does not work here, and what to do. */
  readonly lack?: string | undefined
  /** What to try first. */
  readonly steps?: readonly (readonly [command: string, what: string])[]
}

export interface SupportInit extends AbortOptions {
  readonly paths: Paths
  readonly onProgress: (line: string) => void
}
