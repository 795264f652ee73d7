/** Emits status lines, and suppresses repeats while a condition lasts. */
export class StatusLines {
  readonly #emit: (text: string) => void
  /** The last line of each topic. */
  readonly #said = new Map<string, string>()

  constructor(emit: (text: string) => void) {
    this.#emit = emit
  }

  /**
   * Emits a line.
   * @param topic - one of a few keys. A repeat of the topic's last line is suppressed until
   * {@link over}. A line without a topic is always emitted.
   */
  say(text: string, topic?: string): void {
    if (topic !== undefined) {
      if (this.#said.get(topic) === text) return
      this.#said.set(topic, text)
    }
    this.#emit(text)
  }

  /** Marks a topic's condition as ended, so that its next line is emitted. */
  over(topic: string): void {
    this.#said.delete(topic)
  }
}
