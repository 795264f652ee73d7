/**
 * The state machine of a node's startup and fallback (spec: "Handoff state machine"). It has no
 * I/O: the caller executes `run` effects and reports their outcome.
 */
import type { MonotonicMs } from '@mycelium/interface'

export type Phase =
  | 'bootstrap' // check the identity, certificate and network
  | 'discovery' // find members
  | 'registration' // announce capabilities
  | 'handoff' // hand control to the network's management services
  | 'monitoring' // normal operation
  | 'fallback' // self-managed after a failure

/** The work that the caller performs for a phase. */
export type BootstrapStep = 'bootstrap' | 'discovery' | 'registration' | 'handoff'

export interface BootstrapState {
  readonly phase: Phase
  /** Whether the node manages itself or is managed by the network's services. */
  readonly management: 'local' | 'network'
  /** The number of consecutive failures in the current phase. */
  readonly failures: number
  readonly message: string
}

export type BootstrapInput =
  | { readonly type: 'start' }
  | { readonly type: 'tick' }
  | { readonly type: 'done'; readonly step: BootstrapStep; readonly message: string }
  | { readonly type: 'failed'; readonly step: BootstrapStep; readonly message: string }
  /** A member has connected, so discovery can be retried immediately. */
  | { readonly type: 'met' }
  /** The network's management services are no longer available. */
  | { readonly type: 'lost'; readonly message: string }

export type BootstrapEffect =
  | { readonly type: 'run'; readonly step: BootstrapStep }
  /** Stores the state. This effect precedes the `changed` effect that reports it. */
  | { readonly type: 'persist'; readonly state: BootstrapState }
  | { readonly type: 'changed'; readonly state: BootstrapState }

/** The first retry delay. It doubles with each failure. Shorter means more wake-ups. */
export const RETRY_MS_MIN = 1_000
/** The maximum retry delay. */
export const RETRY_MS_MAX = 60_000
/**
 * The number of consecutive failures after which the node enters fallback. It keeps retrying there.
 */
export const FAILURES_MAX = 5

const NEXT: Readonly<Record<BootstrapStep, Phase>> = {
  bootstrap: 'discovery',
  discovery: 'registration',
  registration: 'handoff',
  handoff: 'monitoring',
}

export const FIRST_STATE: BootstrapState = Object.freeze({
  phase: 'bootstrap',
  management: 'local',
  failures: 0,
  message: 'starting',
})

/** Moves a node through its startup phases, and retries failed steps with exponential backoff. */
export class Bootstrap {
  #state: BootstrapState
  /** The step in progress. */
  #running: BootstrapStep | undefined
  /** The step to retry, and when. */
  #retry: { readonly step: BootstrapStep; readonly at: MonotonicMs } | undefined

  /** @param last - the persisted state; startup always begins with the identity check */
  constructor(last: BootstrapState = FIRST_STATE) {
    this.#state = { ...last, phase: 'bootstrap', management: 'local', failures: 0 }
  }

  get state(): BootstrapState {
    return this.#state
  }

  nextDeadline(): MonotonicMs | undefined {
    return this.#retry?.at
  }

  step(input: BootstrapInput, now: MonotonicMs): BootstrapEffect[] {
    switch (input.type) {
      case 'start':
        return this.#running === undefined ? [this.#run('bootstrap')] : []
      case 'tick':
        return this.#tick(now)
      case 'done':
        return this.#done(input.step, input.message)
      case 'failed':
        return this.#failed(input.step, input.message, now)
      case 'met':
        return this.#retry?.step === 'discovery' ? [this.#run('discovery')] : []
      case 'lost':
        return this.#lost(input.message, now)
    }
  }

  #run(step: BootstrapStep): BootstrapEffect {
    this.#running = step
    this.#retry = undefined
    return { type: 'run', step }
  }

  #become(state: BootstrapState): BootstrapEffect[] {
    this.#state = Object.freeze(state)
    return [
      { type: 'persist', state },
      { type: 'changed', state },
    ]
  }

  #tick(now: MonotonicMs): BootstrapEffect[] {
    if (this.#retry === undefined || now < this.#retry.at) return []
    return [this.#run(this.#retry.step)]
  }

  #done(step: BootstrapStep, message: string): BootstrapEffect[] {
    if (this.#running !== step) return []
    this.#running = undefined
    const phase = NEXT[step]
    const management = phase === 'monitoring' ? 'network' : 'local'
    const effects = this.#become({ phase, management, failures: 0, message })
    if (phase !== 'monitoring' && phase !== 'fallback') effects.push(this.#run(phase))
    return effects
  }

  #failed(step: BootstrapStep, message: string, now: MonotonicMs): BootstrapEffect[] {
    if (this.#running !== step) return []
    this.#running = undefined
    const failures = this.#state.failures + 1
    const wait = Math.min(RETRY_MS_MAX, RETRY_MS_MIN * 2 ** (failures - 1))
    this.#retry = { step, at: now + wait }
    const phase = failures >= FAILURES_MAX ? 'fallback' : this.#state.phase
    // A repeated failure is not reported again, or an isolated node would keep writing to disk.
    const isReported = failures <= FAILURES_MAX || message !== this.#state.message
    const effects = this.#become({ phase, management: 'local', failures, message })
    return isReported ? effects : []
  }

  /** Takes back control while workloads keep running, and schedules a new handoff. */
  #lost(message: string, now: MonotonicMs): BootstrapEffect[] {
    if (this.#state.management !== 'network') return []
    this.#retry = { step: 'discovery', at: now + RETRY_MS_MIN }
    return this.#become({ phase: 'fallback', management: 'local', failures: 0, message })
  }
}
