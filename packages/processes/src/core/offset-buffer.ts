const NOTHING = new Uint8Array()

/** A part of a byte stream, addressed by the stream's offsets. It grows at its end. */
export class OffsetBuffer {
  #bytes: Uint8Array = NOTHING
  #start: number
  #end: number

  constructor(start = 0) {
    this.#start = start
    this.#end = start
  }

  get start(): number {
    return this.#start
  }

  get end(): number {
    return this.#end
  }

  /** Copies bytes to the end, in amortized linear time. */
  append(bytes: Uint8Array): void {
    const length = this.#end - this.#start
    if (length + bytes.length > this.#bytes.length) {
      const larger = new Uint8Array(2 * length + bytes.length)
      larger.set(this.#bytes.subarray(0, length))
      this.#bytes = larger
    }
    this.#bytes.set(bytes, length)
    this.#end += bytes.length
  }

  /** Returns what the buffer has of a range. The result is a view that never changes. */
  view(from: number, to: number = this.#end): Uint8Array {
    return this.#bytes.subarray(this.#indexOf(from), this.#indexOf(to))
  }

  /** Drops what the buffer has before an offset. */
  dropBefore(offset: number): void {
    const count = this.#indexOf(offset)
    if (count === 0) return
    this.#start += count
    this.#bytes = this.#start === this.#end ? NOTHING : this.#bytes.subarray(count)
  }

  #indexOf(offset: number): number {
    return Math.max(0, Math.min(offset, this.#end) - this.#start)
  }
}
