import type { Clock, NodeId } from '@mycelium/interface'
import {
  type CheckResult,
  type StallConfig,
  StallCore,
  type StallEffect,
  type StallFacts,
  type StallInput,
  TICK_MS,
} from '../core/active/stalls.ts'

export interface StallWatchDeps {
  readonly clock: Clock
  /** Ends the watch. */
  readonly signal: AbortSignal
  /** Returns true if anything waits for a standby or for the own disk. It is called often. */
  isWaiting(): boolean
  facts(): Omit<StallFacts, 'now'>
  perform(effect: StallEffect): void
}

/** The timer of a {@link StallCore}. It runs only while something waits. */
export class StallWatch {
  readonly #deps: StallWatchDeps
  readonly #core: StallCore
  #cancel: (() => void) | undefined

  constructor(deps: StallWatchDeps, config: StallConfig) {
    this.#deps = deps
    this.#core = new StallCore(config)
    deps.signal.addEventListener('abort', () => this.review())
  }

  /** Returns true if no channel to this node may be opened. */
  isExcluded(peer: NodeId): boolean {
    return this.#core.isExcluded(peer)
  }

  /** Starts or stops the timer. Call it when a wait begins or ends. */
  review(): void {
    const { clock, signal, isWaiting } = this.#deps
    if (!signal.aborted && (this.#core.isWatching || isWaiting())) {
      this.#cancel ??= clock.schedule(clock.now() + TICK_MS, () => this.#tick())
      return
    }
    this.#cancel?.()
    this.#cancel = undefined
  }

  /** Reports the result of a `check` effect. */
  checked(peer: NodeId, result: CheckResult): void {
    this.#step({ type: 'checked', peer, result })
  }

  /** Reports a channel that has ended after a long silence of a standby whose kernel answered. */
  timedOut(peer: NodeId): void {
    this.#step({ type: 'timed-out', peer })
    this.review()
  }

  #tick(): void {
    this.#cancel = undefined
    this.#step({ type: 'tick' })
    this.review()
  }

  #step(input: StallInput): void {
    const { clock, signal, facts, perform } = this.#deps
    if (signal.aborted) return
    for (const effect of this.#core.step(input, { ...facts(), now: clock.now() })) perform(effect)
  }
}
