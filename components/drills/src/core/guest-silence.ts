/** The counters of one line of the test guest. */
type GuestTick = Readonly<Record<'tick' | 'errors', number>>

/** Finds the longest time in which the test guest's counter stood still for an observer. */
export class GuestSilence {
  #last: { readonly tick: number; readonly at: number; readonly node: string } | undefined
  #longestMs = 0
  #errors = 0

  /** The node on which the counter last advanced. */
  get node(): string | undefined {
    return this.#last?.node
  }

  get longestMs(): number {
    return this.#longestMs
  }

  /** The number of errors that the guest has found in its own memory. */
  get errors(): number {
    return this.#errors
  }

  /** Takes the newest line that `node` has shown at the time `at`. */
  observe({ tick, errors }: GuestTick, node: string, at: number): void {
    this.#errors = Math.max(this.#errors, errors)
    if (tick <= (this.#last?.tick ?? -1)) return
    this.#longestMs = Math.max(this.#longestMs, at - (this.#last?.at ?? at))
    this.#last = { tick, at, node }
  }
}
