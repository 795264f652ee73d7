import type { Finding } from '@mycelium/component'
import type { Clock, MonotonicMs } from '@mycelium/interface'

/** How long a repaired fault is still shown, since its cause may persist. */
export const REPAIRED_SHOWN_MS: number = 5 * 60_000

/** One kind of fault of one VM, which is either present or recently repaired. */
export class RecentFault {
  readonly #clock: Clock
  #fault: Finding | undefined
  #until: MonotonicMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isPresent(): boolean {
    return this.#until === Infinity
  }

  get shown(): readonly Finding[] {
    return this.#fault && this.#clock.now() < this.#until ? [this.#fault] : []
  }

  report(fault: Finding): void {
    this.#fault = fault
    this.#until = Infinity
  }

  /** Marks the fault as repaired, with a new message. It does nothing if no fault is present. */
  repaired(fault: Finding): void {
    if (!this.isPresent) return
    this.#fault = fault
    this.#until = this.#clock.now() + REPAIRED_SHOWN_MS
  }
}
