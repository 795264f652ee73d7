import type { MonotonicMs } from '@mycelium/interface'

/** A message may reuse a buffer up to this many times its size: less searching, more waste. */
const SLACK = 2
/** How long a pool may be unused before it is emptied, so that an idle channel holds no memory. */
export const UNUSED_MS_MAX = 5_000

/** A pool of receive buffers. Allocating one per message would keep the garbage collector busy. */
export class MessagePool {
  readonly #bytesMax: number
  /** Oldest first. */
  readonly #free: Uint8Array[] = []
  #freeBytes = 0
  /** The buffers in use. Only these are taken back, and each only once. */
  readonly #lent = new WeakSet<ArrayBufferLike>()
  /** The time of the first {@link trim} since a buffer was last taken. */
  #unusedSince: MonotonicMs | undefined

  /** Creates a pool that keeps at most `bytesMax` free bytes. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get freeBytes(): number {
    return this.#freeBytes
  }

  /** Returns a buffer of `bytes` bytes for exclusive use. It is not zeroed. */
  take(bytes: number): Uint8Array {
    this.#unusedSince = undefined
    const index = this.#free.findLastIndex(
      ({ byteLength }) => byteLength >= bytes && byteLength <= SLACK * bytes,
    )
    // If none fits, the oldest is discarded, so that a burst's memory is eventually freed.
    const [taken] = this.#free.splice(Math.max(index, 0), 1)
    this.#freeBytes -= taken?.byteLength ?? 0
    const whole = index < 0 || taken === undefined ? Buffer.allocUnsafeSlow(bytes) : taken
    this.#lent.add(whole.buffer)
    return whole.subarray(0, bytes)
  }

  /** Discards the free buffers if none was taken for a while. Call it regularly. */
  trim(now: MonotonicMs): void {
    this.#unusedSince ??= now
    if (now - this.#unusedSince < UNUSED_MS_MAX) return
    this.#free.length = 0
    this.#freeBytes = 0
  }

  /**
   * Takes back a buffer from {@link take} and ignores any other. Over the limit, the oldest buffers
   * are discarded.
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
