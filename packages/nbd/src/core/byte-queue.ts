/** A queue of received bytes that are not decoded yet. It keeps the chunks without copying them. */
export class ByteQueue {
  #chunks: Uint8Array[] = []
  /** The number of bytes already consumed from the first chunk. */
  #from = 0
  #length = 0

  get length(): number {
    return this.#length
  }

  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return
    this.#chunks.push(chunk)
    this.#length += chunk.length
  }

  /**
   * Removes and returns the next bytes: a view if one chunk has them all, otherwise a copy.
   *
   * @returns `undefined` if fewer bytes are queued
   */
  take(length: number): Uint8Array | undefined {
    if (length > this.#length) return undefined
    const first = this.#chunks[0]
    if (first !== undefined && first.length - this.#from >= length) {
      const bytes = first.subarray(this.#from, this.#from + length)
      this.#drop(first, length)
      return bytes
    }
    const bytes = new Uint8Array(length)
    this.fill(bytes, 0)
    return bytes
  }

  /** Moves as many bytes as fit into `target`, starting at `at`, and returns their count. */
  fill(target: Uint8Array, at: number): number {
    let to = at
    for (let first = this.#chunks[0]; first !== undefined && to < target.length;) {
      const bytes = first.subarray(this.#from, this.#from + target.length - to)
      target.set(bytes, to)
      to += bytes.length
      this.#drop(first, bytes.length)
      first = this.#chunks[0]
    }
    return to - at
  }

  /** Discards up to `length` bytes, and returns their count. */
  skip(length: number): number {
    let skipped = 0
    for (let first = this.#chunks[0]; first !== undefined && skipped < length;) {
      const bytes = Math.min(first.length - this.#from, length - skipped)
      skipped += bytes
      this.#drop(first, bytes)
      first = this.#chunks[0]
    }
    return skipped
  }

  #drop(first: Uint8Array, length: number): void {
    this.#length -= length
    this.#from += length
    if (this.#from < first.length) return
    this.#chunks.shift()
    this.#from = 0
  }
}
