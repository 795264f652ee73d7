import type { Clock, MonotonicMs, Revision } from '../base.ts'
import type { MemoryWatch } from './key-value-memory-watch.ts'
import type { KeyValueModel } from './key-value-model.ts'

/** The state that all clients share, with its clock and all watches. */
export class MemoryKeyValueGroup {
  readonly model: KeyValueModel
  readonly #clock: Pick<Clock, 'now' | 'schedule'>
  readonly #revisionsMax: bigint
  readonly #watches = new Set<MemoryWatch>()
  #cancelTimer: (() => void) | undefined

  constructor(clock: Pick<Clock, 'now' | 'schedule'>, model: KeyValueModel, revisionsMax: number) {
    this.#clock = clock
    this.model = model
    this.#revisionsMax = BigInt(revisionsMax)
  }

  /** Applies a change to the model, then notifies the watches. */
  change<T>(work: (model: KeyValueModel, now: MonotonicMs) => T): T {
    const value = work(this.model, this.#clock.now())
    const oldest = this.model.revision - this.#revisionsMax + 1n
    if (oldest > 0n) this.model.compact(oldest)
    this.#setTimer()
    for (const watch of this.#watches) watch.feed()
    return value
  }

  addWatch(watch: MemoryWatch): void {
    this.#watches.add(watch)
  }

  deleteWatch(watch: MemoryWatch): void {
    this.#watches.delete(watch)
  }

  compact(revision: Revision): void {
    this.model.compact(revision)
  }

  restart(): void {
    this.change((model, now) => model.renewAll(now))
  }

  stop(): void {
    this.#cancelTimer?.()
  }

  #setTimer(): void {
    this.#cancelTimer?.()
    const at = this.model.nextDeadline()
    if (at === undefined) return
    this.#cancelTimer = this.#clock.schedule(at, () => {
      this.change((model, now) => model.expire(now))
    })
  }
}
