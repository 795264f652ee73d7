/**
 * Recognises a bulk transfer by the volume of a guest's frames. TCP sends one window and then waits
 * for acknowledgements, which wait for a checkpoint. So a checkpoint is due when the frames stop,
 * whether or not the guest is busy with other work.
 *
 * This rule adds to the one for an idle guest, and makes transfers about a third faster. Alone, it
 * gives half the rate of both. It can keep a busy guest paused for up to half of the time. A sender
 * that paces its packets, as BBR does, leaves no gaps and gains nothing.
 *
 * A guest that encrypts has gaps within a window, and each checkpoint costs about 50 KiB of its
 * kernel's bookkeeping. So in a guest that was idle recently, only a large window ends at a gap.
 */
import type { MonotonicMs } from '@mycelium/interface'

/**
 * The bytes between two checkpoints that count as a transfer. A lower value recognises TCP's slow
 * start sooner. A higher one pauses a guest that computes between small responses less often.
 */
export const TRANSFER_BYTES_MIN: number = 32 * 1024
/**
 * How long the frames must stop, as a share of the last checkpoint's pause. A shorter gap splits a
 * window, and a longer one delays the next window.
 */
const GAP_PAUSES = 0.5
/** After this many checkpoints without an idle moment, a guest counts as never idle. */
export const BUSY_CHECKPOINTS: number = 8
/** The size of a large window. */
export const WINDOW_BYTES_MIN: number = 512 * 1024

/**
 * A transfer's own bytes fill at most twice their size: as socket buffers, and as a file. At three
 * times their size, a third of a checkpoint is bookkeeping, which compresses well.
 */
const COMPRESSED_SIZES_MIN = 3
/** A larger checkpoint would take too long to compress. */
const COMPRESSED_BYTES_MAX = 16 * 2 ** 20

export class TransferDetector {
  #bytes = 0
  #bytesBefore = 0
  #carriedAt: MonotonicMs = -Infinity
  #sinceIdle = Infinity

  /** True if enough has moved since the last checkpoint, or just before it. */
  get isTransferring(): boolean {
    return Math.max(this.#bytes, this.#bytesBefore) >= TRANSFER_BYTES_MIN
  }

  /** Returns whether the last checkpoint, with pages of this size, pays compression on any link. */
  isCompressible(pageBytes: number): boolean {
    if (this.#bytesBefore < TRANSFER_BYTES_MIN || pageBytes > COMPRESSED_BYTES_MAX) return false
    return pageBytes >= COMPRESSED_SIZES_MIN * this.#bytesBefore
  }

  /** Records frames to or from the guest. */
  carried(bytes: number, now: MonotonicMs): void {
    this.#bytes += bytes
    this.#carriedAt = now
  }

  /** Records that the guest was found idle. */
  idled(): void {
    this.#sinceIdle = 0
  }

  /** Records that a checkpoint was taken. */
  captured(): void {
    this.#sinceIdle++
    this.#bytesBefore = this.#bytes
    this.#bytes = 0
  }

  /**
   * Returns when the transfer needs a checkpoint, unless more frames come. The guest first runs for
   * as long as it was paused.
   */
  checkpointAt(last: { readonly resumedAt: MonotonicMs; readonly pauseMs: number }): MonotonicMs {
    if (!this.isTransferring) return Infinity
    if (this.#sinceIdle < BUSY_CHECKPOINTS && this.#bytes < WINDOW_BYTES_MIN) return Infinity
    return Math.max(this.#carriedAt + GAP_PAUSES * last.pauseMs, last.resumedAt + last.pauseMs)
  }
}
