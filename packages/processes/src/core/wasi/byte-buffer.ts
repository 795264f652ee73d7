/** A buffer keeps a capacity of this size even when it is empty, so that it is cheap to reuse. */
const KEPT_BYTES = 256

/** The bytes of a file or a stream. Its capacity stays within twice its size, or is small. */
export class ByteBuffer {
  #store: Uint8Array
  #start = 0
  #size: number

  /** Takes ownership of the bytes. */
  constructor(bytes: Uint8Array = new Uint8Array(0)) {
    this.#store = bytes
    this.#size = bytes.length
  }

  get size(): number {
    return this.#size
  }

  /** A view of the content, which is valid until the size changes. */
  get bytes(): Uint8Array {
    return this.#store.subarray(this.#start, this.#start + this.#size)
  }

  /** Truncates the content, or extends it with zeros. */
  resize(size: number): void {
    const capacity = this.#store.length
    if (this.#start + size > capacity || capacity > Math.max(2 * size, KEPT_BYTES)) {
      const store = new Uint8Array(size + Math.floor(size / 2))
      store.set(this.bytes.subarray(0, size))
      this.#store = store
      this.#start = 0
    } else this.#store.fill(0, this.#start + this.#size, this.#start + size)
    this.#size = size
  }

  append(bytes: Uint8Array): void {
    const offset = this.#size
    this.resize(offset + bytes.length)
    this.#store.set(bytes, this.#start + offset)
  }

  /** Drops all but the last `size` bytes. */
  keepLast(size: number): void {
    if (size >= this.#size) return
    this.#start = size === 0 ? 0 : this.#start + this.#size - size
    this.#size = size
    this.resize(size)
  }
}
