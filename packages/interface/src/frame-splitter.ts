/** Frames that begin with a header of fixed size, which gives the length of the body. */
export interface FrameFormat {
  readonly headerBytes: number
  /** Returns the length of the body, and throws to refuse it before memory is taken for it. */
  readonly bodyBytesOf: (header: DataView) => number
  /** If true, each body has a buffer of its own. Otherwise one within a chunk is a view of it. */
  readonly isCopied?: boolean
  /** If true, a body's memory grows as its bytes arrive, so that a header alone takes none. */
  readonly isGrown?: boolean
}

/** Splits a byte stream into frames. It holds at most one incomplete frame, and no chunk. */
export class FrameSplitter {
  /** The header of the body that `push` has just yielded. */
  readonly header: DataView
  readonly #format: FrameFormat
  readonly #header: Uint8Array
  /** The header or the body that is being filled. */
  #target: Uint8Array
  /** The size that the target has when it is complete. */
  #wantedBytes: number
  #filledBytes = 0

  constructor(format: FrameFormat) {
    this.#format = format
    this.#target = this.#header = new Uint8Array(format.headerBytes)
    this.#wantedBytes = format.headerBytes
    this.header = new DataView(this.#header.buffer)
  }

  /** Yields the bodies that a chunk completes. After an error the stream is unusable. */
  *push(chunk: Uint8Array): Generator<Uint8Array, void, undefined> {
    for (let at = 0; ;) {
      const part = chunk.subarray(at, at + this.#wantedBytes - this.#filledBytes)
      const target = this.#targetWithRoom(this.#filledBytes + part.length)
      target.set(part, this.#filledBytes)
      at += part.length
      this.#filledBytes += part.length
      if (this.#filledBytes < this.#wantedBytes) return
      this.#filledBytes = 0
      if (target !== this.#header) {
        this.#target = this.#header
        this.#wantedBytes = this.#header.length
        yield target
        continue
      }
      const length = this.#format.bodyBytesOf(this.header)
      if (this.#format.isCopied || at + length > chunk.length) {
        this.#target = new Uint8Array(this.#format.isGrown ? 0 : length)
        this.#wantedBytes = length
      } else yield chunk.subarray(at, (at += length))
    }
  }

  #targetWithRoom(bytes: number): Uint8Array {
    if (bytes <= this.#target.length) return this.#target
    const grown = new Uint8Array(Math.min(2 * bytes, this.#wantedBytes))
    grown.set(this.#target)
    return (this.#target = grown)
  }
}
