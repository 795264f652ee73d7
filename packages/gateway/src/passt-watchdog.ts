import type { Clock } from '@mycelium/interface'

/** The time between two probes of a passt that has received frames and sent none since. */
const PROBE_INTERVAL_MS = 1_000
/**
 * This many probes in a row must go unanswered. A count cannot expire during a pause of this
 * process, as a deadline would, and a restart ends the guest's connections.
 */
export const PROBES_MAX = 15

export interface PasstWatchdogDeps {
  readonly clock: Clock
  /** Sends a frame that a working passt always answers. */
  probe(): void
  /** Is called once when passt has stopped answering. */
  onSilent(): void
}

/** Detects a passt that hangs. It has no timer while passt is idle. */
export class PasstWatchdog {
  readonly #deps: PasstWatchdogDeps
  #isAnswered = true
  #probes = 0
  #cancel: (() => void) | undefined

  constructor(deps: PasstWatchdogDeps) {
    this.#deps = deps
  }

  noteSent(): void {
    this.#isAnswered = false
    if (this.#cancel === undefined) this.#schedule()
  }

  noteReceived(): void {
    this.#isAnswered = true
    this.#probes = 0
  }

  stop(): void {
    this.#cancel?.()
  }

  #schedule(): void {
    const { clock } = this.#deps
    this.#cancel = clock.schedule(clock.now() + PROBE_INTERVAL_MS, () => this.#check())
  }

  #check(): void {
    if (this.#isAnswered) this.#cancel = undefined
    else if (this.#probes++ === PROBES_MAX) this.#deps.onSilent()
    else {
      this.#deps.probe()
      this.#schedule()
    }
  }
}
