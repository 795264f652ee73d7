import { readStateFile, writeStateFile } from '@mycelium/component'
import type { Clock, Logger } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { withTimeout } from '@mycelium/interface/system'
import {
  Bootstrap,
  type BootstrapInput,
  type BootstrapState,
  type BootstrapStep,
  FIRST_STATE,
} from '../core/bootstrap.ts'

/** The time limit of one step. A step that exceeds it fails and is retried. */
const STEP_MS_MAX = 10_000

/** Runs one step and resolves to a status message. */
export type StepRun = (signal: AbortSignal) => Promise<string>

export interface BootstrapRunnerInit {
  /** The file in which the state is persisted. */
  readonly path: string
  readonly steps: Readonly<Record<BootstrapStep, StepRun>>
}

/** Drives the {@link Bootstrap} state machine: runs its steps, timers and writes. */
export class BootstrapRunner implements AsyncDisposable {
  readonly #deps: { readonly clock: Clock; readonly logger: Logger }
  readonly #init: BootstrapRunnerInit
  readonly #core: Bootstrap
  readonly #over = new AbortController()
  readonly #outcome = Promise.withResolvers<void>()
  #running: Promise<void> = Promise.resolve()
  #writing: Promise<void> = Promise.resolve()
  #cancel = (): void => {}

  private constructor(
    deps: { readonly clock: Clock; readonly logger: Logger },
    init: BootstrapRunnerInit,
    last: BootstrapState,
  ) {
    this.#deps = deps
    this.#init = init
    this.#core = new Bootstrap(last)
  }

  static async open(
    deps: { readonly clock: Clock; readonly logger: Logger },
    init: BootstrapRunnerInit,
  ): Promise<BootstrapRunner> {
    return new BootstrapRunner(deps, init, stateOf(await readStateFile(init.path)))
  }

  get state(): BootstrapState {
    return this.#core.state
  }

  start(): void {
    this.#step({ type: 'start' })
  }

  /** Resolves when the first step succeeds. Rejects if it fails, since nothing works without it. */
  async untilFirstOutcome(): Promise<void> {
    await this.#outcome.promise
  }

  /** Reports that a member has connected. */
  met(): void {
    this.#step({ type: 'met' })
  }

  /** Reports that the network's management services are no longer available. */
  lost(message: string): void {
    this.#step({ type: 'lost', message })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#over.abort(new Error('the node is stopping'))
    this.#cancel()
    await this.#running
    await this.#writing
  }

  #step(input: BootstrapInput): void {
    const { clock, logger } = this.#deps
    if (this.#over.signal.aborted) return
    for (const effect of this.#core.step(input, clock.now())) {
      switch (effect.type) {
        case 'run':
          this.#running = this.#run(effect.step)
          break
        case 'persist':
          this.#persist(effect.state)
          break
        case 'changed':
          logger.log('info', 'bootstrap', { ...effect.state })
          break
      }
    }
    this.#cancel()
    const at = this.#core.nextDeadline()
    this.#cancel =
      at === undefined
        ? () => {}
        : clock.schedule(at, () => {
            this.#step({ type: 'tick' })
          })
  }

  /** Runs a step and passes its outcome to the state machine. Never rejects. */
  async #run(step: BootstrapStep): Promise<void> {
    const { clock } = this.#deps
    const createError = (): Error => new Error(`${step} took longer than ${STEP_MS_MAX / 1_000} s`)
    try {
      const limit = { clock, ms: STEP_MS_MAX, signal: this.#over.signal, createError }
      const message = await withTimeout(limit, (signal) => this.#init.steps[step](signal))
      if (step === 'bootstrap') this.#outcome.resolve()
      this.#step({ type: 'done', step, message })
    } catch (error) {
      if (step === 'bootstrap') this.#outcome.reject(error)
      const message = messageOf(error)
      this.#step({ type: 'failed', step, message })
    }
  }

  #persist(state: BootstrapState): void {
    this.#writing = this.#writing
      .then(() => writeStateFile(this.#init.path, `${JSON.stringify(state)}\n`))
      .catch((error: unknown) => {
        // The status still reports the state from memory.
        this.#deps.logger.log('warn', 'failed to save the bootstrap state', { error })
      })
  }
}

/** Parses the persisted state. An invalid file is ignored: the identity is checked again anyway. */
function stateOf(bytes: Uint8Array | undefined): BootstrapState {
  if (bytes === undefined) return FIRST_STATE
  try {
    const state = JSON.parse(new TextDecoder().decode(bytes)) as Partial<BootstrapState>
    return { ...FIRST_STATE, ...(typeof state.message === 'string' && { message: state.message }) }
  } catch {
    return FIRST_STATE
  }
}
