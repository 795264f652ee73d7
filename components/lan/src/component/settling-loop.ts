import { ReconcileLoop, type ReconcileLoopDeps, type ReconcileLoopInit } from '@mycelium/component'
import type { Clock, MonotonicMs } from '@mycelium/interface'

/** The interval between passes while something is under way. */
export const POLL_INTERVAL_MS = 250
/** How long passes follow a change at that interval, since its effects may raise no event. */
export const SETTLE_MS = 2_000

export interface SettlingLoopInit extends Omit<ReconcileLoopInit, 'intervalMs' | 'retryMs'> {
  /** Returns the next deadline. It is in the past while something is under way. */
  readonly dueAt: () => MonotonicMs
}

/** A reconcile loop that runs at each change, polls until that has settled, and then rests. */
export class SettlingLoop extends ReconcileLoop {
  readonly #clock: Clock
  #settlesAt: MonotonicMs

  constructor(deps: ReconcileLoopDeps, { dueAt, ...init }: SettlingLoopInit) {
    const { clock } = deps
    const intervalMs = (): number =>
      Math.max(POLL_INTERVAL_MS, clock.now() < this.#settlesAt ? 0 : dueAt() - clock.now())
    super(deps, { ...init, intervalMs, retryMs: POLL_INTERVAL_MS })
    this.#clock = clock
    this.#settlesAt = clock.now() + SETTLE_MS
  }

  /** Reports a change of something that a pass reads. */
  changed(): void {
    this.#settlesAt = this.#clock.now() + SETTLE_MS
    this.wake()
  }
}
