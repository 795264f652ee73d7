import type { Clock, Defaulted, Logger, MonotonicMs } from '@mycelium/interface'
import { prefixed } from '@mycelium/interface/errors'
import { settleWithin, unlessAborted, withClock, withTimeout } from '@mycelium/interface/system'
import type { Component, CreateComponent } from '../contract/component.ts'
import type { NodeContext } from '../contract/node-context.ts'
import type { NamespacedRecords } from '../records/namespaced.ts'
import type { SharedSecret } from '../records/secret.ts'
import type { Check, RunningComponent } from '../contract/running-component.ts'
import type { ConfigOf, SettingsShape } from '../contract/settings.ts'
import { explainError } from '../remedy.ts'

/** How long a stopping node waits for a component that is still starting. */
const LATE_START_MS_MAX = 10_000
/** How long a component from the network may take to stop. It must not hold up the daemon. */
const STOP_MS_MAX = 10_000

export interface SlotDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly contextOf: (component: Component) => NodeContext
  readonly config: ConfigOf<SettingsShape>
  readonly isSelfRevoked?: () => boolean
  /** True for a component from the network, on which the node never depends. */
  readonly isFromNetwork?: boolean
}

/**
 * The lifecycle of one component in a daemon. A new run starts only after the previous one has
 * ended.
 */
export class ComponentSlot {
  readonly component: Component
  readonly needs: readonly ComponentSlot[]
  /** The instance, from its creation until it begins to stop. */
  running: RunningComponent | undefined
  phase: 'off' | 'starting' | 'on' | 'ending' = 'off'
  /** The error of the last start, if that failed. */
  failure: { readonly error: unknown; readonly at: MonotonicMs } | undefined
  /** The number of commands in progress. */
  calls = 0
  hasRecords = false
  wantedAt: MonotonicMs = 0
  /** The failed checks of this run, by the name of the hook that threw when it was last called. */
  readonly faults: Map<string, Check> = new Map()
  readonly #deps: SlotDeps
  #run = new AbortController()
  #create: CreateComponent | undefined
  #secret: Promise<SharedSecret | readonly SharedSecret[]> | undefined
  #namespaced: Promise<NamespacedRecords> | undefined
  #started: Promise<RunningComponent> | undefined
  #ended: Promise<void> = Promise.resolve()

  constructor(deps: Defaulted<SlotDeps>, component: Component, needs: readonly ComponentSlot[]) {
    this.#deps = withClock(deps)
    this.component = component
    this.needs = needs
  }

  get isFromNetwork(): boolean {
    return this.#deps.isFromNetwork ?? false
  }

  /** Loads the secrets that it declares, whether or not it runs, unless none can be in use. */
  async secrets(hasRecords: (prefix: string) => boolean = () => true): Promise<SharedSecret[]> {
    const { component } = this
    const { name, secretRecords: prefixes = [component.records ?? ''] } = component
    if (!component.loadSecret || !prefixes.some((one) => one === '' || hasRecords(one))) return []
    const secrets = [await (this.#secret ??= component.loadSecret())].flat()
    const outside = secrets.find(
      ({ spec }) => !prefixes.some((one) => spec.records.startsWith(one)),
    )
    if (outside) throw new TypeError(`secretRecords of ${name} must have ${outside.spec.records}`)
    return secrets
  }

  /** The records with namespaces that it declares, whether or not it runs. */
  get namespaced(): Promise<NamespacedRecords> | undefined {
    return (this.#namespaced ??= this.component.loadNamespaced?.())
  }

  /**
   * Reads from the running component. An exception becomes a failed health check, so that it
   * affects neither the daemon nor other components.
   */
  read<Answer>(what: string, read: (running: RunningComponent) => Answer): Answer | undefined {
    const { name } = this.component
    try {
      this.faults.delete(what)
      return this.running && read(this.running)
    } catch (error) {
      this.faults.set(what, { name, ok: false, ...prefixed(`${what}: `, explainError(error)) })
      return undefined
    }
  }

  /** A component whose `isBusy` throws is treated as busy. */
  get isBusy(): boolean {
    return this.calls > 0 || (this.read('isBusy', (one) => one.isBusy?.() ?? false) ?? true)
  }

  /** Imports and creates the component, after its dependencies, without starting any of them. */
  async make(): Promise<RunningComponent> {
    if (this.running) return this.running
    const { contextOf, config } = this.#deps
    const provided: object[] = []
    for (const need of this.needs) provided.push((await need.make()).provides ?? {})
    const { component } = this
    this.#create ??= component.load ? await component.load() : () => ({ handlers: {} })
    if (typeof this.#create !== 'function') {
      throw new TypeError(`load of ${component.name} must give a function that makes the component`)
    }
    const context = Object.assign({}, ...provided, contextOf(this.component)) as NodeContext
    const keys = Object.keys(this.component.settings?.shape ?? {})
    const own = Object.fromEntries(keys.map((key) => [key, config[key]]))
    this.running = await this.#create(context, own)
    return this.running
  }

  /** Starts the component unless it is running. Rejects if it or a dependency fails to start. */
  start(): Promise<RunningComponent> {
    this.#started ??= this.#start()
    return this.#started
  }

  /** Stops the component. Never rejects, so that one failure does not keep others from stopping. */
  async end(): Promise<void> {
    const { clock } = this.#deps
    this.#run.abort(new Error(`${this.component.name} ends`))
    if (this.phase === 'starting')
      await settleWithin(LATE_START_MS_MAX, Promise.resolve(this.#started), clock)
    const { running } = this
    if (running !== undefined) {
      this.phase = 'ending'
      this.running = this.#started = undefined
      this.#ended = this.#dispose(running)
    }
    await this.#ended
  }

  async #start(): Promise<RunningComponent> {
    const { clock, logger } = this.#deps
    this.phase = 'starting'
    this.#run = new AbortController()
    const { signal } = this.#run
    await this.#ended
    try {
      for (const need of this.needs) {
        signal.throwIfAborted()
        await need.start()
      }
      const running = await this.make()
      await running.start?.({ signal })
      logger.log('debug', 'component started', { component: this.component.name })
      this.phase = 'on'
      this.faults.clear()
      this.failure = undefined
      this.wantedAt = clock.now()
      return running
    } catch (error) {
      this.#run.abort(error)
      const { running } = this
      this.running = undefined
      if (running) await this.#dispose(running)
      this.phase = 'off'
      this.failure = { error, at: clock.now() }
      this.#started = undefined
      throw error
    }
  }

  async #dispose(running: RunningComponent): Promise<void> {
    const { clock, logger } = this.#deps
    const { name: component } = this.component
    this.faults.clear()
    try {
      const stopped = Promise.resolve(running[Symbol.asyncDispose]?.())
      await (this.isFromNetwork
        ? withTimeout({ clock, ms: STOP_MS_MAX }, (signal) => unlessAborted(stopped, signal))
        : stopped)
      logger.log('debug', 'component ended', { component })
    } catch (error) {
      logger.log('error', 'component failed to stop', { component, error })
    }
    if (this.phase === 'ending') this.phase = 'off'
  }
}
