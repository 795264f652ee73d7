import type { Clock } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import type { DeviceState } from './core/state-difference.ts'
import { StateTrialCore, type StateTrialEffect, type StateTrialInput } from './core/state-trial.ts'
import { MachineStateError } from './errors.ts'
import type { Machine } from './machine.ts'

/** Loading takes milliseconds, and on a machine that is far too busy a hundred times that. */
const LOAD_MS_MAX = 10_000

export interface StateTrialsDeps {
  readonly clock: Clock
  /** One that only tries states, with the memory here: see `QemuRole`. */
  readonly createMachine: () => Machine
  /** The guest cannot go on here. */
  readonly gaveUp: (error: MachineStateError) => void
  /** It cannot be tried now. */
  readonly failed: (error: Error) => void
}

/** Finds out whether the guest could go on here: the I/O shell around {@link StateTrialCore}. */
export class StateTrials {
  readonly #deps: StateTrialsDeps
  readonly #core = new StateTrialCore()
  #machine: Machine | undefined
  #isStopped = false
  /** Settles, never rejects, when the last trial has ended. */
  #trial: Promise<void> = Promise.resolve()

  constructor(deps: StateTrialsDeps) {
    this.#deps = deps
  }

  /** A state like that of the last epoch could be loaded here. */
  get isUsable(): boolean {
    return this.#core.isUsable
  }

  /** An epoch is whole here. The next must not be applied before it resolves, which mostly is at
   * once. */
  async applied(state: DeviceState): Promise<void> {
    await this.#step({ type: 'applied', state, at: this.#deps.clock.now() })
  }

  /** Idempotent. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#machine?.stop()
    await this.#trial
  }

  async #step(input: StateTrialInput): Promise<void> {
    if (this.#isStopped) return
    for (const effect of this.#core.step(input)) await this.#perform(effect)
  }

  async #perform(effect: StateTrialEffect): Promise<void> {
    switch (effect.type) {
      case 'start':
        this.#trial = this.#start()
        return
      case 'load':
        this.#trial = this.#load(effect.state)
        if (effect.isAlone) await this.#trial
        return
      case 'give-up':
        return this.#deps.gaveUp(new MachineStateError({ doing: 'load', reason: effect.reason }))
    }
  }

  async #start(): Promise<void> {
    try {
      const machine = this.#deps.createMachine()
      this.#machine = machine
      await machine.start()
      await this.#step({ type: 'started' })
    } catch (error) {
      await this.#end(error)
    }
  }

  async #load({ head, tail }: DeviceState): Promise<void> {
    const machine = this.#machine
    const { clock } = this.#deps
    const cancel = clock.schedule(clock.now() + LOAD_MS_MAX, () => void machine?.stop())
    let error: unknown
    try {
      await machine?.load(head, tail)
    } catch (cause) {
      error = cause
    } finally {
      cancel()
    }
    await this.#end(error)
  }

  /** @param error - nothing: the state was loaded */
  async #end(error: unknown): Promise<void> {
    // The memory is not its own.
    await this.#machine?.leaveRegion()
    this.#machine = undefined
    if (this.#isStopped) return
    if (error === undefined) return await this.#step({ type: 'loaded' })
    if (error instanceof MachineStateError) {
      return await this.#step({ type: 'refused', reason: error.reason })
    }
    this.#deps.failed(errorOf(error))
    await this.#step({ type: 'failed' })
  }
}
