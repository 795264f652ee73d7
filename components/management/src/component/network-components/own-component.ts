/** One component of the network on this node. */
import {
  explainError,
  type Finding,
  isFullNode,
  type LoadedComponent,
  withRemedy,
} from '@mycelium/component'
import type { Advised } from '@mycelium/interface/errors'
import { Mirror } from '@mycelium/interface/mirror'
import { Serial } from '@mycelium/interface/serial'
import { type ComponentStep, nextStep } from '../../core/component-steps.ts'
import { FINDINGS } from '../findings.ts'
import type { Listed } from './commands.ts'
import type { Context } from './context.ts'
import { clearCrashes, countCrash, PROBATION_MS } from './crash-count.ts'
import type { Addition } from './store.ts'
import { fetchCopy, verifiedModule } from './verify.ts'

/** The try of a version that is not current yet. It has neither outcome while it is loading. */
export interface Trial {
  readonly addition: Addition
  /** True once its files are here. Until then, commands get the current version. */
  isVerified?: boolean
  loaded?: LoadedComponent
  failure?: string
}

interface Running {
  readonly addition: Addition
  readonly loaded: LoadedComponent
  /** When its crash count is cleared, unless that has been done. */
  provenAt: number
  /** The failures before this load. They count on if it throws soon. */
  readonly failures: Failures | undefined
}

interface Failures {
  readonly token: string
  readonly said: Advised
  readonly count: number
  readonly at: number
}

/** Loads and unloads a component, one step at a time. */
export class OwnComponent implements AsyncDisposable {
  /** The try that this node takes part in. */
  trial: Trial | undefined
  /** The `component add` that this node is running. */
  adding: Addition | undefined
  readonly #context: Context
  readonly #name: string
  readonly #steps = new Serial()
  #pendingCount = 0
  #running: Running | undefined
  #failures: Failures | undefined
  #usedAt: number
  /** The keys of the shared state that make the current version run. */
  #records: { prefix: string; keys: Set<string>; mirror: Mirror } | undefined

  constructor(context: Context, name: string) {
    this.#context = context
    this.#name = name
    this.#usedAt = context.clock.now()
  }

  /** The ids of the archives that it uses now. */
  get ids(): readonly string[] {
    return [this.adding, this.trial?.addition, this.#running?.addition].flatMap(
      (one) => one?.id ?? [],
    )
  }

  get isIdle(): boolean {
    return this.ids.length === 0 && this.#pendingCount === 0
  }

  /** The fault of a version that should run here, and does not or fails a check. */
  get fault(): Finding | undefined {
    const wanted = this.#wanted
    const isDue = this.#running !== undefined || this.#isNeeded
    const why = wanted && isDue ? this.#failureOf(wanted) : undefined
    return why && FINDINGS['component-failed']({ component: this.#name, why })
  }

  #failureOf({ token }: Pick<Addition, 'token'>): Advised | undefined {
    if (this.#running?.addition.token !== token)
      return this.#failures?.token === token ? this.#failures.said : undefined
    const { failedCheck: message, remedy } = this.#running.loaded
    return message === undefined ? undefined : { message, remedy }
  }

  describe({ token, id }: Addition): Pick<Listed, 'state' | 'message'> {
    const running = this.#running?.addition.token === token
    const { message } = this.#failureOf({ token }) ?? {}
    if (message !== undefined) return { state: 'failed', message }
    return {
      state: running ? 'running' : this.#context.archives.ids.includes(id) ? 'stored' : 'absent',
    }
  }

  /** Loads the version that this node should run, for a command. */
  async supply(): Promise<void> {
    this.#usedAt = this.#context.clock.now()
    await this.#enqueue(() => this.#execute('load'))
  }

  /** Begins to try a version. The former one keeps running until the new one is verified. */
  beginTrial(addition: Addition): Trial {
    const trial: Trial = { addition }
    this.trial = trial
    void this.#try(trial).catch((error: unknown) => (trial.failure = withRemedy(error)))
    return trial
  }

  async #try(trial: Trial): Promise<void> {
    // A fetch may take long, so it stays out of the queue in which commands wait.
    await verifiedModule(this.#context, trial.addition)
    this.#context.stopped.throwIfAborted()
    trial.isVerified = true
    await this.#enqueue(async () => {
      if (this.trial === trial) trial.loaded = await this.#load(trial.addition)
    })
  }

  /** Starts the next step in the background, so that a slow component delays no other. */
  reconcile(wake: () => void): void {
    const { clock, store, folder, archives, logger } = this.#context
    const { current, candidate } = store.cached(this.#name)
    const tokens = [this.adding?.token, candidate?.token]
    if (this.trial && !tokens.includes(this.trial.addition.token)) this.trial = undefined
    this.#watch(current?.outline.records, wake)
    if (this.#pendingCount > 0) return
    const [now, wanted, running] = [clock.now(), this.#wanted, this.#running]
    if (this.#isNeeded || running?.loaded.isBusy) this.#usedAt = now
    const failures = this.#failures?.token === wanted?.token ? this.#failures : undefined
    const step = nextStep({
      wanted: wanted?.token,
      loaded: running?.addition.token,
      isNeeded: this.#isNeeded,
      isStored: wanted !== undefined && archives.ids.includes(wanted.id),
      isFullNode: isFullNode(this.#context),
      idleMs: now - this.#usedAt,
      failures: failures && { count: failures.count, agoMs: now - failures.at },
    })
    const run = (work: () => Promise<void>): void =>
      void this.#enqueue(work).then(wake, (error: unknown) => {
        if (this.#context.stopped.aborted) return
        logger.log(failures ? 'debug' : 'warn', 'a component fails', { name: this.#name, error })
      })
    if (running?.loaded.uncaught !== undefined) run(() => this.#giveUp(running))
    else if (step !== undefined) run(() => this.#execute(step))
    else if (running && now >= running.provenAt) {
      running.provenAt = Infinity
      run(() => clearCrashes(folder, this.#name))
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#records?.mirror.stop()
    await this.#enqueue(() => this.#unload())
  }

  get #tried(): Addition | undefined {
    const { addition, isVerified, failure } = this.trial ?? {}
    return isVerified && failure === undefined ? addition : undefined
  }

  get #wanted(): Addition | undefined {
    return this.#tried ?? this.#context.store.cached(this.#name).current
  }

  get #isNeeded(): boolean {
    const { current } = this.#context.store.cached(this.#name)
    const startsByItself =
      current?.outline.startsAlways === true || Boolean(this.#records?.keys.size)
    return this.#tried !== undefined || startsByItself
  }

  #watch(prefix: string | undefined, wake: () => void): void {
    if (prefix === this.#records?.prefix) return
    void this.#records?.mirror.stop()
    this.#records = undefined
    if (prefix === undefined) return
    const keys = new Set<string>()
    const changed = (key: string, current: unknown): void => {
      if (current === undefined) keys.delete(key)
      else if (keys.add(key).size === 1) wake()
    }
    this.#records = { prefix, keys, mirror: new Mirror(this.#context, { prefix, changed }) }
  }

  async #enqueue(work: () => Promise<void>): Promise<void> {
    this.#pendingCount++
    try {
      await this.#steps.run(work)
    } finally {
      this.#pendingCount--
    }
  }

  async #execute(step: ComponentStep): Promise<void> {
    const wanted = this.#wanted
    if (step === 'unload' || wanted === undefined) return await this.#unload()
    if (step === 'evict') return await this.#context.archives.remove(wanted.id)
    try {
      await (step === 'load' ? this.#load(wanted) : fetchCopy(this.#context, wanted))
      this.#failures = undefined
    } catch (error) {
      this.#noteFailure(wanted, this.#failures, explainError(error))
      throw error
    }
  }

  /** Stops a component that has thrown an uncaught error. */
  async #giveUp({ addition, loaded, failures, provenAt }: Running): Promise<void> {
    const message = loaded.uncaught ?? ''
    this.#context.logger.log('error', 'a component is stopped', { name: this.#name, message })
    if (this.trial?.loaded === loaded) this.trial.failure = message
    this.#noteFailure(addition, provenAt === Infinity ? undefined : failures, { message })
    await this.#unload()
  }

  #noteFailure({ token }: Addition, before: Failures | undefined, said: Advised): void {
    const count = before?.token === token ? before.count + 1 : 1
    this.#failures = { token, said, count, at: this.#context.clock.now() }
  }

  async #load(addition: Addition): Promise<LoadedComponent> {
    const { loader, folder, clock, audit, stopped: signal } = this.#context
    if (this.#running?.addition.token === addition.token) return this.#running.loaded
    const file = await verifiedModule(this.#context, addition)
    await this.#unload()
    await countCrash(folder, addition)
    const { name, version, id } = addition
    audit.append({ event: 'component:load', detail: { name, version, id } })
    try {
      const loaded = await loader.load({ name, file }, { signal })
      this.#usedAt = clock.now()
      const provenAt = clock.now() + PROBATION_MS
      this.#running = { addition, loaded, provenAt, failures: this.#failures }
      return loaded
    } catch (error) {
      await clearCrashes(folder, name)
      throw error
    }
  }

  async #unload(): Promise<void> {
    const running = this.#running
    if (running === undefined) return
    this.#running = undefined
    await running.loaded[Symbol.asyncDispose]()
    await clearCrashes(this.#context.folder, this.#name)
  }
}
