import type { AbortOptions, Defaulted, NodeId } from '@mycelium/interface'
import { advisedOf, prefixed } from '@mycelium/interface/errors'
import { withClock } from '@mycelium/interface/system'
import type { CommandTracer } from '../services/command-tracer.ts'
import type { Supplier } from '../services/component-loader.ts'
import type { Component } from '../contract/component.ts'
import type { Finding } from '../core/findings.ts'
import type { KnownSecret } from '../core/known-secrets.ts'
import type { Metric } from '../core/metric.ts'
import type { Sites } from '../core/sites.ts'
import { isAboutTestCopy } from '../core/test-copies.ts'
import { isDrained, type Maintenance } from '../services/departure.ts'
import { NotReadyError } from '../errors.ts'
import type { Workload } from '../contract/node-context.ts'
import type { Paths } from '../machine/paths.ts'
import type { NamespacedRecords } from '../records/namespaced.ts'
import type { SharedSecret } from '../records/secret.ts'
import { explainError } from '../remedy.ts'
import type {
  Check,
  ComponentStatus,
  Discovery,
  Fault,
  Management,
  Naming,
  Promotions,
  RunningComponent,
} from '../contract/running-component.ts'
import { joinProgress, type ShutdownPhase } from '../services/shutdown.ts'
import type { Judge, Trust } from '../services/trust.ts'
import { checkMetric, checkOffer } from './check-reports.ts'
import type { NodeCommand } from './checked-command.ts'
import { ComponentSlot, type SlotDeps } from './component-slot.ts'
import { isFault } from '../core/findings.ts'
import { FINDINGS } from './findings.ts'
import { type ShownFinding, ShownFindings, withoutEffects, withoutKind } from './shown-findings.ts'
import { type JudgeSource, trustBy } from './trust.ts'

/** How long an unused component keeps running. Commands tend to come in bursts. */
export const LINGER_MS = 60_000
/**
 * The delay before restarting a component that has records in the shared state but failed to start.
 */
export const RETRY_MS = 5_000
/** How often components are polled. It bounds the delay until their offers are published. */
const POLL_INTERVAL_MS = 500

type OwnFindings = NonNullable<RunningComponent['findings']>

/** Runs the components of a daemon. It starts them on demand and stops them when they are idle. */
export class ComponentHost implements AsyncDisposable, JudgeSource {
  readonly trust: Trust = trustBy(this)
  readonly workload: Workload = {
    takesWork: () => (this.promotions?.takesWork() ?? true) && !isDrained(this.maintenance?.own),
    drainOf: (node) => this.maintenance?.drainOf(node),
    irreplaceable: () => this.irreplaceable(),
    inherit: (former, options) =>
      this.#askRunning('inherit', (one) => one.inherit?.(former, options)),
    beforeLeaving: (departure, options) =>
      this.#askAll(options, async (one) => await one.beforeLeaving?.(departure, options)),
    drain: async (departure, options) => {
      await this.#askAll(options, async (one) => void (await one.drain?.(departure, options)))
    },
    resume: (departure, options) =>
      this.#askAll(options, async (one) => await one.resume?.(departure, options)),
    renew: async (init, options) => {
      const all = await this.#askAll(options, async (one) => {
        const renewal = await one.renew?.(init, options)
        return renewal && [renewal]
      })
      return { waits: all.flatMap(({ waits }) => waits), left: all.flatMap(({ left }) => left) }
    },
    shutDown: async (step, options) => {
      const ask = async (one?: RunningComponent) => [(await one?.shutDown?.(step, options)) ?? {}]
      if (step.scope === 'network') return joinProgress(await this.#askAll(options, ask))
      // Without a majority nobody knows which components have records.
      const on = this.#slots.filter(({ phase }) => phase === 'on')
      return joinProgress((await Promise.all(on.map(({ running }) => ask(running)))).flat())
    },
    shutdownPhase: () => this.#phaseAtEnd ?? this.maintenance?.shutdownPhase,
    work: () => this.#listAll('work'),
    fullNodeWork: () => this.#listAll('fullNodeWork'),
    placers: (options) => this.#askAll(options, async ({ placer }) => placer && [placer]),
    survey: async (options) => {
      const all = await this.#askAll(options, async (one) => await one.survey?.(options))
      return all.filter(({ name }) => !isAboutTestCopy({ subject: name }))
    },
  }
  readonly #deps: SlotDeps
  #slots: ComponentSlot[] = []
  /** Resolves when the node listens. Commands wait for it. */
  readonly #begun = Promise.withResolvers<void>()
  readonly #ownFindings: OwnFindings
  readonly #findings = new ShownFindings()
  #isStopped = false
  /** The phase of a shutdown holds for the components that end after the one that knows it. */
  #phaseAtEnd: ShutdownPhase | undefined
  #cancel = (): void => {}

  /** @param ownFindings - returns the findings of the node itself, which come first */
  constructor(
    deps: Defaulted<SlotDeps>,
    components: readonly Component[],
    ownFindings: OwnFindings = () => [],
  ) {
    this.#ownFindings = ownFindings
    this.#deps = withClock(deps)
    for (const component of components) {
      const needs = this.#slots.filter((one) => component.needs?.includes(one.component.name))
      this.#slots.push(new ComponentSlot(this.#deps, component, needs))
    }
  }

  get #local(): readonly ComponentSlot[] {
    return this.#slots.filter(({ isFromNetwork }) => !isFromNetwork)
  }

  get management(): Management | undefined {
    return this.#slots.find(({ running }) => running?.management)?.running?.management
  }

  get naming(): Naming | undefined {
    return this.#slots.find(({ running }) => running?.naming)?.running?.naming
  }

  get sites(): Sites | undefined {
    return this.#slots.find(({ running }) => running?.sites)?.running?.sites?.()
  }

  get discovery(): Discovery | undefined {
    return this.#slots.find(({ running }) => running?.discovery)?.running?.discovery
  }

  get promotions(): Promotions | undefined {
    return this.#slots.find(({ running }) => running?.promotions)?.running?.promotions
  }

  get maintenance(): Maintenance | undefined {
    return this.#slots.find(({ running }) => running?.maintenance)?.running?.maintenance
  }

  get tracer(): CommandTracer | undefined {
    return this.#slots.find(({ running }) => running?.tracer)?.running?.tracer
  }

  get judge(): Judge | undefined {
    return this.#slots.find(({ component }) => component.isJudge)?.running?.judge
  }

  distrusts(node: NodeId): boolean {
    return this.#local.some(({ running }) => running?.distrusts?.(node))
  }

  get hasLog(): boolean {
    return this.#slots.some(({ component, hasRecords }) => component.isJudge && hasRecords)
  }

  async withJudge<Result>(work: (judge: Judge) => Promise<Result>): Promise<Result> {
    const slot = this.#slots.find(({ component }) => component.isJudge)
    if (slot === undefined) throw new NotReadyError('no component of this node evaluates trust')
    return await this.#use(slot, async ({ judge }) => {
      if (judge === undefined) throw new Error(`${slot.component.name} has no judge`)
      return await work(judge)
    })
  }

  /** Returns the supplier of the network's components, unless the network has none. */
  async supplier(options: AbortOptions): Promise<Supplier | undefined> {
    const slot = this.#slots.find(({ component }) => component.isSupplier)
    const records = slot?.component.records
    if (slot === undefined || records === undefined) return undefined
    const isDue = slot.hasRecords || (await this.management?.hasRecords?.(records, options))
    return isDue ? await this.#use(slot, async ({ supplier }) => supplier) : undefined
  }

  /** Adds a component from the network without starting it. It cannot need another such one. */
  attach(component: Component, config: SlotDeps['config']): ComponentSlot {
    if (this.#isStopped) throw new NotReadyError('the node is stopping')
    const needs = this.#local.filter((one) => component.needs?.includes(one.component.name))
    const slot = new ComponentSlot({ ...this.#deps, config, isFromNetwork: true }, component, needs)
    this.#slots.push(slot)
    return slot
  }

  async detach(slot: ComponentSlot): Promise<void> {
    this.#slots = this.#slots.filter((one) => one !== slot)
    await slot.end()
  }

  /** A component whose `isBusy` throws is treated as busy. */
  isBusy(slot: ComponentSlot): boolean {
    return (
      slot.calls > 0 || (this.#callHook(slot, 'isBusy', (one) => one.isBusy?.() ?? false) ?? true)
    )
  }

  /**
   * Creates the components that start with the node, so that their protocols are registered before
   * the first peer connects.
   */
  async prepare(paths: Paths): Promise<void> {
    for (const slot of this.#slots) {
      const { component } = slot
      const isAlways = component.starts === 'always'
      if (isAlways || (await component.isWantedAtStart?.(this.#deps.config, paths)))
        await slot.make()
    }
  }

  /** Starts the prepared components. Rejects with the first failure. */
  async start(): Promise<void> {
    this.#begun.resolve()
    for (const slot of this.#slots.filter(({ running }) => running)) {
      // Watch records at once: a slow later component must not delay those that the network needs.
      if ((await slot.start()).management) this.#watchRecords()
    }
  }

  /**
   * Executes a component's command, starting the component if necessary. Rejects if either fails.
   */
  async call(
    owner: Component,
    { name, input }: NodeCommand,
    options: AbortOptions,
  ): Promise<unknown> {
    const slot = this.#slots.find(({ component }) => component === owner)
    if (slot === undefined) throw new TypeError(`owner must be of this node, got ${owner.name}`)
    return await this.#use(slot, async ({ handlers }) => {
      if (handlers[name] === undefined) throw new Error(`${owner.name} has no handler of ${name}`)
      return await handlers[name](input, options)
    })
  }

  async #use<Result>(
    slot: ComponentSlot,
    work: (running: RunningComponent) => Promise<Result>,
  ): Promise<Result> {
    await this.#begun.promise
    if (this.#isStopped) throw new NotReadyError('the node is stopping')
    slot.calls++
    try {
      return await work(await slot.start())
    } finally {
      slot.calls--
      slot.wantedAt = this.#deps.clock.now()
    }
  }

  checks(slots: readonly ComponentSlot[] = this.#local): readonly Check[] {
    const checks = slots.flatMap((slot) => {
      const { component, failure, hasRecords } = slot
      const copy = (one: Check): Check => ({ name: one.name, ok: one.ok, ...advisedOf(one) })
      if (!failure || !hasRecords)
        return this.#callHook(slot, 'checks', (one) => one.checks?.().map(copy)) ?? []
      return { name: component.name, ok: false, ...explainError(failure.error) }
    })
    return [...checks, ...slots.flatMap(({ faults }) => [...faults.values()])]
  }

  /** Returns the faults of this machine. Call it once a second, which also times the delays. */
  faults(): readonly Fault[] {
    const declared = this.#shown({ isPoll: true }).filter(isFault).map(withoutKind)
    const others = this.#slots.flatMap(
      (slot) => this.#callHook(slot, 'faults', (one) => one.faults?.()) ?? [],
    )
    return withoutEffects([...declared, ...others])
  }

  /** Returns what this node finds about the network, and its advice. */
  warnings(statuses: readonly ComponentStatus[] = this.statuses()): readonly ShownFinding[] {
    const declared = this.#shown({ isPoll: false }).filter((one) => !isFault(one))
    return [...declared.map(withoutKind), ...statuses.flatMap(({ warnings = [] }) => warnings)]
  }

  #shown(asked: { readonly isPoll: boolean }): Finding[] {
    const reported = this.#slots.flatMap((slot) => {
      const { component, failure, hasRecords } = slot
      if (!failure || !hasRecords)
        return this.#callHook(slot, 'findings', (one) => one.findings?.(asked)) ?? []
      const why = explainError(failure.error)
      return FINDINGS['component-failed']({ component: component.name, why })
    })
    // A lost majority is no machine's fault.
    const checked = this.#local.filter(({ running }) => running && !running.management)
    const failing = this.checks(checked)
      .filter(({ ok }) => !ok)
      .map((why) => FINDINGS['check-failed']({ check: why.name, why }))
    const all = [...this.#ownFindings(asked), ...reported, ...failing]
    return this.#findings.select(all, this.#deps.clock.now())
  }

  metrics(): readonly Metric[] {
    const values = this.#slots
      .filter(({ component }) => component.load)
      .map(({ component, phase }) => ({
        value: phase === 'on' ? 1 : 0,
        labels: { component: component.name },
      }))
    return [
      { name: 'mycelium_component_running', type: 'gauge', help: '1 if it is running.', values },
      ...this.#slots.flatMap((slot) => {
        const now = this.#callHook(slot, 'metrics', (one) => one.metrics?.().map(checkMetric))
        return now ?? slot.component.idleMetrics ?? []
      }),
    ]
  }

  /**
   * Refreshes the status of all running components. Never rejects: a stale status is better than
   * none.
   */
  async refresh(): Promise<void> {
    const on = this.#slots.filter(({ phase }) => phase === 'on')
    await Promise.allSettled(on.map(async ({ running }) => await running?.refresh?.()))
  }

  irreplaceable(): Promise<readonly string[]> {
    return this.#askRunning('irreplaceable', (one) => one.irreplaceable?.())
  }

  lostWith(node: NodeId, options: AbortOptions): Promise<readonly string[]> {
    return this.#askRunning('lostWith', (one) => one.lostWith?.(node, options))
  }

  async declaredSecrets(hasRecords?: (prefix: string) => boolean): Promise<SharedSecret[]> {
    return (await Promise.all(this.#slots.map((slot) => slot.secrets(hasRecords)))).flat()
  }

  declaredNamespaced(): Promise<NamespacedRecords[]> {
    return Promise.all(this.#slots.flatMap((slot) => slot.namespaced ?? []))
  }

  async secretsKnownTo(node: NodeId, options: AbortOptions): Promise<KnownSecret[]> {
    const asked = this.#slots.map(({ running }) => running?.secretsKnownTo?.(node, options) ?? [])
    return (await Promise.all(asked)).flat()
  }

  /** Lets the components prepare for the end of the daemon. Never rejects. */
  async beforeStop(): Promise<void> {
    const on = this.#local.filter(({ phase }) => phase === 'on')
    await Promise.allSettled(on.map(async ({ running }) => await running?.beforeStop?.()))
  }

  partners(): readonly NodeId[] {
    return this.#slots.flatMap(
      (slot) => this.#callHook(slot, 'partners', (one) => one.partners?.()) ?? [],
    )
  }

  statuses(): readonly ComponentStatus[] {
    return this.#slots.flatMap(
      (slot) =>
        this.#callHook(
          slot,
          'status',
          (one) => one.status && { fields: {}, ...(one.status() as Partial<ComponentStatus>) },
        ) ?? [],
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    this.#phaseAtEnd ??= this.maintenance?.shutdownPhase
    this.#begun.resolve()
    this.#cancel()
    for (const slot of this.#slots.toReversed()) await slot.end()
  }

  /**
   * Asks each component that runs or has records, and rejects with the first failure once all have
   * answered. A component that is still to start must not be taken for one with nothing to say.
   */
  async #askAll<Item>(
    options: AbortOptions,
    ask: (running: RunningComponent) => Promise<readonly Item[] | undefined>,
  ): Promise<readonly Item[]> {
    const asked = this.#slots.map(async (slot) => {
      const { records } = slot.component
      if (slot.phase === 'on' && slot.running) return (await ask(slot.running)) ?? []
      const isDue =
        slot.running ?? (records && (await this.management?.hasRecords?.(records, options)))
      return isDue ? ((await this.#use(slot, ask)) ?? []) : []
    })
    await Promise.allSettled(asked)
    return (await Promise.all(asked)).flat()
  }

  /** Asks the components that have the hook, and that run or are about to start. */
  async #askRunning(
    hook: keyof RunningComponent,
    ask: (running: RunningComponent) => Promise<readonly string[]> | undefined,
  ): Promise<readonly string[]> {
    // A component that has ended must not be taken for one with nothing to say.
    if (this.#isStopped) throw new NotReadyError('the node is stopping')
    const asked = this.#slots
      .filter(({ running }) => running?.[hook] !== undefined)
      .map((slot) => this.#use(slot, async (one) => (await ask(one)) ?? []))
    return (await Promise.all(asked)).flat()
  }

  #listAll(hook: 'work' | 'fullNodeWork'): readonly string[] {
    return this.#slots
      .filter(({ phase }) => phase === 'on')
      .flatMap((slot) => this.#callHook(slot, hook, (one) => one[hook]?.()) ?? [])
  }

  #watchRecords(): void {
    for (const slot of this.#local) {
      const { records, acceptsStale } = slot.component
      const changed = (areThere: boolean): void => {
        slot.hasRecords = areThere
        this.#reconcile(slot)
      }
      if (records !== undefined) this.management?.watch(records, changed, { acceptsStale })
    }
    this.#schedulePoll()
  }

  #schedulePoll(): void {
    const { clock } = this.#deps
    if (this.#isStopped) return
    this.#cancel = clock.schedule(clock.now() + POLL_INTERVAL_MS, () => {
      const on = this.#slots.filter(({ phase }) => phase === 'on')
      const offers = on.flatMap(
        (slot) => this.#callHook(slot, 'offers', (one) => one.offers?.().map(checkOffer)) ?? [],
      )
      this.management?.offer(offers)
      for (const slot of this.#slots) this.#reconcile(slot)
      this.#schedulePoll()
    })
  }

  #reconcile(slot: ComponentSlot): void {
    const { clock, logger } = this.#deps
    const now = clock.now()
    if (this.#isStopped) return
    const isRevoked = this.#deps.isSelfRevoked?.() === true
    if (slot.phase === 'on') {
      if (this.#isWanted(slot)) slot.wantedAt = now
      else if (isRevoked || now >= slot.wantedAt + LINGER_MS) void slot.end()
    } else if (slot.phase === 'off' && slot.hasRecords && !isRevoked) {
      const { failure, component } = slot
      if (failure && now < failure.at + RETRY_MS) return
      slot.start().catch((error: unknown) => {
        logger.log(failure ? 'debug' : 'error', 'component not started', {
          component: component.name,
          error,
        })
      })
    }
  }

  #isWanted(slot: ComponentSlot): boolean {
    if (slot.component.starts === 'always' || slot.calls > 0) return true
    if (this.#slots.some((one) => (one.running ?? one.phase !== 'off') && one.needs.includes(slot)))
      return true
    // A revoked node does no work for the network, and so closes the ports of that work.
    return this.#deps.isSelfRevoked?.() !== true && (slot.hasRecords || this.isBusy(slot))
  }

  /**
   * Calls a hook of a running component. An exception becomes a failed health check, so that it
   * affects neither the daemon nor other components.
   */
  #callHook<Answer>(
    slot: ComponentSlot,
    what: string,
    callHook: (running: RunningComponent) => Answer,
  ): Answer | undefined {
    const { name } = slot.component
    try {
      slot.faults.delete(what)
      return slot.running && callHook(slot.running)
    } catch (error) {
      slot.faults.set(what, { name, ok: false, ...prefixed(`${what}: `, explainError(error)) })
      return undefined
    }
  }
}
