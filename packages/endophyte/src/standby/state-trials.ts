import type { Clock } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import type { DeviceState } from '../core/checkpoint/state-difference.ts'
import {
  StateTrialCore,
  type StateTrialEffect,
  type StateTrialInput,
} from '../core/standby/state-trial.ts'
import { MachineStateError } from '../errors.ts'
import type { Machine } from '../machine/machine.ts'

/**
 * The time limit for loading. It takes milliseconds, or 100 times that on an overloaded machine.
 */
const LOAD_MS_MAX = 10_000

export interface StateTrialsDeps {
  readonly clock: Clock
  /** Creates a machine with the role `try` over the local memory: see `QemuRole`. */
  readonly createMachine: () => Machine
  /** Called when the guest cannot be resumed on this host. */
  readonly gaveUp: (error: MachineStateError) => void
  /** Called when a trial could not be run. */
  readonly failed: (error: Error) => void
}

/** Tests whether this standby could resume the guest: the I/O shell of {@link StateTrialCore}. */
export class StateTrials {
  readonly #deps: StateTrialsDeps
  readonly #core = new StateTrialCore()
  #machine: Machine | undefined
  #isStopped = false
  /** Resolves when the latest trial has ended. Never rejects. */
  #trial: Promise<void> = Promise.resolve()

  constructor(deps: StateTrialsDeps) {
    this.#deps = deps
  }

  /** True if a state like that of the last checkpoint has loaded here. */
  get isUsable(): boolean {
    return this.#core.isUsable
  }

  /**
   * Reports an applied checkpoint. Await it before applying the next. It usually resolves at once.
   */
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

  /**
   * Ends a trial.
   * @param error - undefined if the state loaded
   */
  async #end(error: unknown): Promise<void> {
    // The trial machine does not own the memory.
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
