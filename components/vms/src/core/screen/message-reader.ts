/**
 * The grammar of one message. It yields how many bytes it needs next, and gets a view of them that
 * is valid until it yields again.
 */
export type Grammar<Value> = Generator<number, Value, DataView>

export interface Message<Value> {
  readonly value: Value
  /** A copy of the whole message. */
  readonly bytes: Uint8Array
}

/** Cuts a stream into messages whose length shows only while they are parsed. */
export class MessageReader<Value> {
  readonly #next: () => Grammar<Value>
  readonly #bytesMax: number
  #buffer = new Uint8Array()
  #length = 0
  /** The unfinished message, and the range of it that its grammar waits for. */
  #grammar: Grammar<Value> | undefined
  #wanted = { start: 0, end: 0 }

  /** @param next - returns the grammar of the next message, which has at least one byte */
  constructor(next: () => Grammar<Value>, bytesMax: number) {
    this.#next = next
    this.#bytesMax = bytesMax
  }

  /**
   * Yields the messages that these bytes complete.
   * @throws {RangeError} a message is too long or malformed
   */
  *push(bytes: Uint8Array): Iterable<Message<Value>> {
    for (let at = 0; this.#grammar !== undefined || at < bytes.length;) {
      const { start, end } = this.#wanted
      const part = bytes.subarray(at, at + end - this.#length)
      this.#buffer.set(part, this.#length)
      this.#length += part.length
      at += part.length
      if (this.#length < end) return
      this.#grammar ??= this.#next()
      const step = this.#grammar.next(new DataView(this.#buffer.buffer, start, end - start))
      if (step.done) {
        this.#grammar = undefined
        this.#length = 0
        this.#want(0)
        yield { value: step.value, bytes: this.#buffer.slice(0, end) }
      } else this.#want(step.value)
    }
  }

  #want(count: number): void {
    const end = this.#length + count
    if (end > this.#bytesMax)
      throw new RangeError(`a message must have at most ${this.#bytesMax} bytes, got ${end}`)
    this.#wanted = { start: this.#length, end }
    if (end <= this.#buffer.length) return
    const larger = new Uint8Array(Math.min(2 * end, this.#bytesMax))
    larger.set(this.#buffer)
    this.#buffer = larger
  }
}
