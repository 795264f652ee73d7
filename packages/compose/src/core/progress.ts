/** The most signs that are remembered. Later ones do not count, so every wait ends. */
const SIGNS_MAX = 4_096

/**
 * Tells progress from repetition. A slow machine shows new signs, such as lines of output, whereas
 * a broken one shows none or repeats itself.
 */
export class Progress {
  readonly #seen = new Set<string>()

  /** The number of different signs so far. */
  get count(): number {
    return this.#seen.size
  }

  /** Records signs. Those that differ only in their numbers, such as timestamps, are the same. */
  note(...signs: readonly string[]): void {
    for (const sign of signs) {
      if (this.#seen.size < SIGNS_MAX) this.#seen.add(sign.replaceAll(/\d+/g, ''))
    }
  }
}
