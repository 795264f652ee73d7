/** Frames that begin with a header of fixed size, which gives the length of the body. */
export interface FrameFormat {
  readonly headerBytes: number
  /** Returns the length of the body, and throws to refuse it before memory is taken for it. */
  readonly bodyBytesOf: (header: DataView) => number
  /** If true, each body has a buffer of its own. Otherwise one within a chunk is a view of it. */
  readonly isCopied?: boolean
}

/** Splits a byte stream into frames. It holds at most one incomplete frame, and no chunk. */
export class FrameSplitter {
  /** The header of the body that `push` has just yielded. */
  readonly header: DataView
  readonly #format: FrameFormat
  readonly #header: Uint8Array
  /** The header or the body that is being filled. */
  #target: Uint8Array
  #filledBytes = 0

  constructor(format: FrameFormat) {
    this.#format = format
    this.#target = this.#header = new Uint8Array(format.headerBytes)
    this.header = new DataView(this.#header.buffer)
  }

  /** Yields the bodies that a chunk completes. After an error the stream is unusable. */
  *push(chunk: Uint8Array): Generator<Uint8Array, void, undefined> {
    for (let at = 0; ;) {
      const target = this.#target
      const part = chunk.subarray(at, at + target.length - this.#filledBytes)
      target.set(part, this.#filledBytes)
      at += part.length
      this.#filledBytes += part.length
      if (this.#filledBytes < target.length) return
      this.#filledBytes = 0
      if (target !== this.#header) {
        this.#target = this.#header
        yield target
        continue
      }
      const length = this.#format.bodyBytesOf(this.header)
      if (this.#format.isCopied || at + length > chunk.length) this.#target = new Uint8Array(length)
      else yield chunk.subarray(at, (at += length))
    }
  }
}
