/** A message may take memory that is so many times as long: less searching, more waste. */
const SLACK = 2

/**
 * Memory of messages that were read, for those that come: fresh memory for each message keeps the
 * garbage collector of the receiver busy.
 */
export class MessagePool {
  readonly #bytesMax: number
  /** Oldest first. */
  readonly #free: Uint8Array[] = []
  #freeBytes = 0
  /** What is with users: nothing else is taken back, and nothing twice. */
  readonly #lent = new WeakSet<ArrayBufferLike>()

  /** Keeps at most so many bytes. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get freeBytes(): number {
    return this.#freeBytes
  }

  /** `bytes` bytes of memory that nobody else has; its content may be anything. */
  take(bytes: number): Uint8Array {
    const index = this.#free.findLastIndex(
      ({ byteLength }) => byteLength >= bytes && byteLength <= SLACK * bytes,
    )
    // Where none fits, the oldest goes: memory of a burst does not stay for ever.
    const [taken] = this.#free.splice(Math.max(index, 0), 1)
    this.#freeBytes -= taken?.byteLength ?? 0
    const whole = index < 0 || taken === undefined ? Buffer.allocUnsafeSlow(bytes) : taken
    this.#lent.add(whole.buffer)
    return whole.subarray(0, bytes)
  }

  /**
   * Memory that {@link take} gave and nobody uses any more; other memory is ignored. Too much: the
   * oldest is let go.
   */
  give({ buffer }: Uint8Array): void {
    const isDetached = buffer instanceof ArrayBuffer && buffer.detached
    if (!this.#lent.delete(buffer) || isDetached) return
    this.#free.push(new Uint8Array(buffer))
    this.#freeBytes += buffer.byteLength
    while (this.#freeBytes > this.#bytesMax) {
      this.#freeBytes -= this.#free.shift()?.byteLength ?? this.#freeBytes
    }
  }
}
