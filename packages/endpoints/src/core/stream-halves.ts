/** The sending and receiving halves of one stream, with flow control and without I/O. */
import { WINDOW_BYTES_FIRST, WINDOW_BYTES_MAX } from '../constants.ts'
import { StreamFrameError } from '../errors.ts'
import type { MuxFrame, MuxSend } from './mux-types.ts'

/** Buffers written data and cuts it into frames, within the peer's credit. */
export class SendHalf {
  readonly #id: number
  readonly #dataBytesMax: number
  #parts: Uint8Array[] = []
  #creditBytes = WINDOW_BYTES_FIRST
  #isEndWanted = false
  #isEnded = false

  constructor(id: number, dataBytesMax: number) {
    this.#id = id
    this.#dataBytesMax = dataBytesMax
  }

  /** True once the `end` frame has been produced. */
  get isEnded(): boolean {
    return this.#isEnded
  }

  get hasNext(): boolean {
    return this.#parts.length > 0 ? this.#creditBytes > 0 : this.#isEndWanted && !this.#isEnded
  }

  write(parts: readonly Uint8Array[]): void {
    for (const part of parts) if (part.byteLength > 0) this.#parts.push(part)
  }

  end(): void {
    this.#isEndWanted = true
  }

  /**
   * Adds credit.
   * @throws {StreamFrameError} it exceeds the maximum window
   */
  grant(bytes: number): void {
    this.#creditBytes += bytes
    if (this.#creditBytes > WINDOW_BYTES_MAX) {
      throw new StreamFrameError(`${this.#creditBytes} bytes granted to stream ${this.#id}`)
    }
  }

  next(): MuxSend | undefined {
    if (!this.hasNext) return undefined
    if (this.#parts.length === 0) {
      this.#isEnded = true
      return { frame: { type: 'end', id: this.#id }, isDrained: true }
    }
    const parts = this.#take(Math.min(this.#dataBytesMax, this.#creditBytes))
    const isStarved = this.#creditBytes === 0
    const frame: MuxFrame = { type: 'data', id: this.#id, isStarved, parts }
    return { frame, isDrained: this.#parts.length === 0 }
  }

  #take(bytesMax: number): Uint8Array[] {
    const taken: Uint8Array[] = []
    let left = bytesMax
    let count = 0
    for (const part of this.#parts) {
      if (left === 0) break
      if (part.byteLength > left) {
        taken.push(part.subarray(0, left))
        this.#parts[count] = part.subarray(left)
        left = 0
        break
      }
      taken.push(part)
      left -= part.byteLength
      count++
    }
    this.#parts = this.#parts.slice(count)
    this.#creditBytes -= bytesMax - left
    return taken
  }
}

/** Counts received and consumed bytes, and grants credit. */
export class ReceiveHalf {
  readonly #id: number
  #windowBytes = WINDOW_BYTES_FIRST
  #received = 0
  #consumed = 0
  /** The total number of bytes that the peer may have sent. */
  #granted = WINDOW_BYTES_FIRST
  #isEnded = false

  constructor(id: number) {
    this.#id = id
  }

  get isEnded(): boolean {
    return this.#isEnded
  }

  get windowBytes(): number {
    return this.#windowBytes
  }

  /**
   * Records received data. If the sender is out of credit while at most half the window is unread,
   * the window is the bottleneck.
   *
   * @returns whether a larger window would help
   * @throws {StreamFrameError} the data follows the end or exceeds the credit
   */
  receive(bytes: number, isStarved: boolean): boolean {
    if (this.#isEnded) throw new StreamFrameError(`data after the end of stream ${this.#id}`)
    const isRead = this.#received - this.#consumed <= this.#windowBytes / 2
    this.#received += bytes
    if (this.#received > this.#granted) {
      throw new StreamFrameError(`more than was granted to stream ${this.#id}`)
    }
    return isStarved && isRead
  }

  /** @throws {StreamFrameError} it has ended before */
  end(): void {
    if (this.#isEnded) throw new StreamFrameError(`a second end of stream ${this.#id}`)
    this.#isEnded = true
  }

  grow(): void {
    this.#windowBytes *= 2
  }

  consume(bytes: number): void {
    this.#consumed += bytes
  }

  /** Returns the credit to grant now, or 0 while it is less than half a window. */
  takeCredit(): number {
    const bytes = this.#consumed + this.#windowBytes - this.#granted
    if (this.#isEnded || bytes < this.#windowBytes / 2) return 0
    this.#granted += bytes
    return bytes
  }
}
