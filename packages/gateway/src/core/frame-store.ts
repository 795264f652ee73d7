import { KEPT_BYTES_MAX, KEPT_FRAMES_MAX } from '../constants.ts'
import type { FrameBatch } from './frame-batch.ts'

/** A queue of frame batches, bounded in frames and bytes. */
export class FrameStore<Batch extends FrameBatch> {
  #batches: Batch[] = []
  #frames = 0
  #bytes = 0

  get frames(): number {
    return this.#frames
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Returns true if the queue has room for this batch. */
  fits({ bytes, count }: FrameBatch): boolean {
    return this.#frames + count <= KEPT_FRAMES_MAX && this.#bytes + bytes.length <= KEPT_BYTES_MAX
  }

  /** Appends a batch. Call it only if the batch {@link fits}. */
  push(batch: Batch): void {
    this.#batches.push({ ...batch, bytes: alone(batch.bytes) })
    this.#frames += batch.count
    this.#bytes += batch.bytes.length
  }

  /** Removes and returns the oldest batch. */
  shift(): Batch | undefined {
    const [oldest] = this.#batches.splice(0, 1)
    if (oldest !== undefined) this.#forget([oldest])
    return oldest
  }

  /** Removes and returns the oldest batches while `isWanted` is true. */
  takeWhile(isWanted: (batch: Batch) => boolean): readonly Batch[] {
    const end = this.#batches.findIndex((batch) => !isWanted(batch))
    const taken = this.#batches.splice(0, end < 0 ? this.#batches.length : end)
    this.#forget(taken)
    return taken
  }

  [Symbol.iterator](): Iterator<Batch> {
    return this.#batches.values()
  }

  #forget(batches: readonly Batch[]): void {
    for (const { bytes, count } of batches) {
      this.#frames -= count
      this.#bytes -= bytes.length
    }
  }
}

/** Copies a small slice, which would otherwise keep its whole large buffer alive. */
function alone(bytes: Uint8Array): Uint8Array {
  return 2 * bytes.length < bytes.buffer.byteLength ? bytes.slice() : bytes
}
