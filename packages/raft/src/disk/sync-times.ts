/** The number of recent samples kept. */
const TIMES_MAX = 128

/** Records how long disk syncs take. */
export class SyncTimes {
  readonly #lastMs = new Float64Array(TIMES_MAX)
  #count = 0

  get count(): number {
    return this.#count
  }

  /** The median of the recent samples, in milliseconds, or 0 if there are none. */
  get median(): number {
    const length = Math.min(this.#count, TIMES_MAX)
    return this.#lastMs.slice(0, length).sort()[length >> 1] ?? 0
  }

  add(ms: number): void {
    this.#lastMs[this.#count++ % TIMES_MAX] = ms
  }
}
