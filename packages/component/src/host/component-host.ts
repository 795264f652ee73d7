import type { AbortOptions, Defaulted, NodeId } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import type { Component } from '../contract/component.ts'
import type { Workload } from '../contract/node-context.ts'
import type {
  Check,
  ComponentStatus,
  Fault,
  RunningComponent,
} from '../contract/running-component.ts'
import { type Finding, isFault } from '../core/findings.ts'
import type { KnownSecret } from '../core/known-secrets.ts'
import type { Metric } from '../core/metric.ts'
import type { Sites } from '../core/sites.ts'
import { NotReadyError } from '../errors.ts'
import {
  type Discovery,
  DISCOVERY_HOOK,
  JUDGE_HOOK,
  MAINTENANCE_HOOK,
  type Management,
  MANAGEMENT_HOOK,
  type Naming,
  NAMING_HOOK,
  type Promotions,
  PROMOTIONS_HOOK,
  SITES_HOOK,
  SUPPLIER_HOOK,
  TRACER_HOOK,
} from '../keys/hooks.ts'
import type { Paths } from '../machine/paths.ts'
import type { NamespacedRecords } from '../records/namespaced.ts'
import type { SharedSecret } from '../records/secret.ts'
import type { CommandTracer } from '../services/command-tracer.ts'
import type { Supplier } from '../services/component-loader.ts'
import type { Maintenance } from '../services/departure.ts'
import type { ShutdownPhase } from '../services/shutdown.ts'
import type { Judge, Trust } from '../services/trust.ts'
import type { NodeCommand } from './checked-command.ts'
import type { ComponentSlot, SlotDeps } from './component-slot.ts'
import { hookOf } from './keyed.ts'
import { Reconciler } from './reconciler.ts'
import { checksOf, findingsOf, metricsOf, statusesOf } from './reports.ts'
import { type ShownFinding, ShownFindings, withoutEffects, withoutKind } from './shown-findings.ts'
import { Slots } from './slots.ts'
import { type JudgeSource, trustBy } from './trust.ts'
import { workloadOf } from './workload.ts'

type OwnFindings = NonNullable<RunningComponent['findings']>

/** Runs the components of a daemon. It is all that the node sees of them. */
export class ComponentHost implements AsyncDisposable, JudgeSource {
  readonly trust: Trust = trustBy(this)
  readonly workload: Workload
  readonly #deps: SlotDeps
  readonly #slots: Slots
  readonly #reconciler: Reconciler
  readonly #ownFindings: OwnFindings
  readonly #findings = new ShownFindings()
  /** The phase of a shutdown holds for the components that end after the one that knows it. */
  #phaseAtEnd: ShutdownPhase | undefined

  /** @param ownFindings - returns the findings of the node itself, which come first */
  constructor(
    deps: Defaulted<SlotDeps>,
    components: readonly Component[],
    ownFindings: OwnFindings = () => [],
  ) {
    this.#ownFindings = ownFindings
    this.#deps = withClock(deps)
    this.#slots = new Slots(this.#deps)
    for (const component of components) this.#slots.add(component)
    this.#reconciler = new Reconciler(this.#deps, this.#slots)
    const shutdownPhase = () => this.#phaseAtEnd ?? this.maintenance?.shutdownPhase
    this.workload = workloadOf(this.#slots, { ...deps, shutdownPhase })
  }

  /**
   * Creates the components that start with the node, so that their protocols are registered before
   * the first peer connects.
   */
  async prepare(paths: Paths): Promise<void> {
    for (const slot of this.#slots.all) {
      const { component } = slot
      const isAlways = component.starts === 'always'
      if (isAlways || (await component.isWantedAtStart?.(this.#deps.config, paths)))
        await slot.make()
    }
  }

  /** Starts the prepared components. Rejects with the first failure. */
  async start(): Promise<void> {
    this.#slots.begin()
    for (const slot of this.#slots.all.filter(({ running }) => running)) {
      // Watch records at once: a slow later component must not delay those that the network needs.
      if (hookOf(await slot.start(), MANAGEMENT_HOOK)) this.#reconciler.start()
    }
  }

  /** Lets the components prepare for the end of the daemon. Never rejects. */
  async beforeStop(): Promise<void> {
    const on = this.#slots.on.filter(({ isFromNetwork }) => !isFromNetwork)
    await Promise.allSettled(on.map(async ({ running }) => await running?.beforeStop?.()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#phaseAtEnd ??= this.maintenance?.shutdownPhase
    this.#reconciler.stop()
    await this.#slots.end()
  }

  /** Adds a component from the network without starting it. It cannot need another such one. */
  attach(component: Component, config: SlotDeps['config']): ComponentSlot {
    return this.#slots.add(component, { config, isFromNetwork: true })
  }

  detach(slot: ComponentSlot): Promise<void> {
    return this.#slots.remove(slot)
  }

  isBusy(slot: ComponentSlot): boolean {
    return slot.isBusy
  }

  /**
   * Executes a component's command, starting the component if necessary. Rejects if either fails.
   */
  async call(
    owner: Component,
    { name, input }: NodeCommand,
    options: AbortOptions,
  ): Promise<unknown> {
    const slot = this.#slots.all.find(({ component }) => component === owner)
    if (slot === undefined) throw new TypeError(`owner must be of this node, got ${owner.name}`)
    return await this.#slots.use(slot, async ({ handlers }) => {
      if (handlers[name] === undefined) throw new Error(`${owner.name} has no handler of ${name}`)
      return await handlers[name](input, options)
    })
  }

  // ---- the hooks that the node uses

  get management(): Management | undefined {
    return this.#slots.hook(MANAGEMENT_HOOK)
  }

  get naming(): Naming | undefined {
    return this.#slots.hook(NAMING_HOOK)
  }

  get sites(): Sites | undefined {
    return this.#slots.hook(SITES_HOOK)?.()
  }

  get discovery(): Discovery | undefined {
    return this.#slots.hook(DISCOVERY_HOOK)
  }

  get promotions(): Promotions | undefined {
    return this.#slots.hook(PROMOTIONS_HOOK)
  }

  get maintenance(): Maintenance | undefined {
    return this.#slots.hook(MAINTENANCE_HOOK)
  }

  get tracer(): CommandTracer | undefined {
    return this.#slots.hook(TRACER_HOOK)
  }

  get judge(): Judge | undefined {
    return hookOf(this.#slots.ownerOf(JUDGE_HOOK)?.running, JUDGE_HOOK)
  }

  get hasLog(): boolean {
    return this.#slots.ownerOf(JUDGE_HOOK)?.hasRecords ?? false
  }

  async withJudge<Result>(work: (judge: Judge) => Promise<Result>): Promise<Result> {
    const slot = this.#slots.ownerOf(JUDGE_HOOK)
    if (slot === undefined) throw new NotReadyError('no component of this node evaluates trust')
    return await this.#slots.use(slot, async (running) => {
      const judge = hookOf(running, JUDGE_HOOK)
      if (judge === undefined) throw new Error(`${slot.component.name} has no judge`)
      return await work(judge)
    })
  }

  /** Returns the supplier of the network's components, unless the network has none. */
  async supplier(options: AbortOptions): Promise<Supplier | undefined> {
    const slot = this.#slots.ownerOf(SUPPLIER_HOOK)
    const records = slot?.component.records
    if (slot === undefined || records === undefined) return undefined
    const isDue = slot.hasRecords || (await this.management?.hasRecords?.(records, options))
    if (!isDue) return undefined
    return await this.#slots.use(slot, async (running) => hookOf(running, SUPPLIER_HOOK))
  }

  // ---- health and status

  checks(slots: readonly ComponentSlot[] = this.#slots.local): readonly Check[] {
    return checksOf(slots)
  }

  /** Returns the faults of this machine. Call it once a second, which also times the delays. */
  faults(): readonly Fault[] {
    const declared = this.#shown({ isPoll: true }).filter(isFault).map(withoutKind)
    const others = this.#slots.all.flatMap(
      (slot) => slot.read('faults', (one) => one.faults?.()) ?? [],
    )
    return withoutEffects([...declared, ...others])
  }

  /** Returns what this node finds about the network, and its advice. */
  warnings(statuses: readonly ComponentStatus[] = this.statuses()): readonly ShownFinding[] {
    const declared = this.#shown({ isPoll: false }).filter((one) => !isFault(one))
    return [...declared.map(withoutKind), ...statuses.flatMap(({ warnings = [] }) => warnings)]
  }

  #shown(asked: { readonly isPoll: boolean }): Finding[] {
    const all = [...this.#ownFindings(asked), ...findingsOf(this.#slots.all, asked)]
    return this.#findings.select(all, this.#deps.clock.now())
  }

  metrics(): readonly Metric[] {
    return metricsOf(this.#slots.all)
  }

  statuses(): readonly ComponentStatus[] {
    return statusesOf(this.#slots.all)
  }

  /**
   * Refreshes the status of all running components. Never rejects: a stale status is better than
   * none.
   */
  async refresh(): Promise<void> {
    await Promise.allSettled(this.#slots.on.map(async ({ running }) => await running?.refresh?.()))
  }

  // ---- questions to all components

  distrusts(node: NodeId): boolean {
    return this.#slots.local.some(({ running }) => running?.distrusts?.(node))
  }

  partners(): readonly NodeId[] {
    return this.#slots.all.flatMap((slot) => slot.read('partners', (one) => one.partners?.()) ?? [])
  }

  irreplaceable(): Promise<readonly string[]> {
    return this.#slots.askRunning('irreplaceable', (one) => one.irreplaceable?.())
  }

  lostWith(node: NodeId, options: AbortOptions): Promise<readonly string[]> {
    return this.#slots.askRunning('lostWith', (one) => one.lostWith?.(node, options))
  }

  async declaredSecrets(hasRecords?: (prefix: string) => boolean): Promise<SharedSecret[]> {
    return (await Promise.all(this.#slots.all.map((slot) => slot.secrets(hasRecords)))).flat()
  }

  declaredNamespaced(): Promise<NamespacedRecords[]> {
    return Promise.all(this.#slots.all.flatMap((slot) => slot.namespaced ?? []))
  }

  async secretsKnownTo(node: NodeId, options: AbortOptions): Promise<KnownSecret[]> {
    const asked = this.#slots.all.map(
      ({ running }) => running?.secretsKnownTo?.(node, options) ?? [],
    )
    return (await Promise.all(asked)).flat()
  }
}
