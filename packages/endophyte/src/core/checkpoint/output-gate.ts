/**
 * Buffers console lines until they may be released, without I/O. A line belongs to the first
 * checkpoint captured after it was printed. Lines are released in order.
 */

/** The buffer limit, a few seconds of console output at full speed. The excess is dropped. */
export const HELD_BYTES_MAX: number = 4 * 1024 * 1024

/** The approximate memory cost of a line in addition to its characters. */
const LINE_OVERHEAD_BYTES = 64

/** The lines of one checkpoint. `epoch` is undefined until the checkpoint is sealed. */
export interface CapturedLines {
  epoch: number | undefined
  readonly lines: readonly string[]
}

const bytesOf = (lines: readonly string[]): number =>
  // A character takes two bytes in the worst case (UTF-16).
  lines.reduce((sum, line) => sum + 2 * line.length + LINE_OVERHEAD_BYTES, 0)

/** The buffer of console output. Its methods return the lines that may be shown now. */
export class OutputGate {
  #isHolding = true
  #releasedEpoch = 0
  #current: string[] = []
  #captured: CapturedLines[] = []
  #heldBytes = 0
  #isFull = false

  /** True if lines were dropped and none has been released since. */
  get isFull(): boolean {
    return this.#isFull
  }

  /** True if some buffered lines are not yet part of a checkpoint. */
  get isWaiting(): boolean {
    return this.#isHolding && this.#current.length > 0
  }

  print(lines: readonly string[]): readonly string[] {
    if (!this.#isHolding) return lines
    for (const line of lines) {
      const bytes = bytesOf([line])
      // After one dropped line all later ones are dropped too, so that there is a single gap.
      if (this.#isFull || this.#heldBytes + bytes > HELD_BYTES_MAX) {
        this.#isFull = true
        break
      }
      this.#heldBytes += bytes
      this.#current.push(line)
    }
    return []
  }

  hold(): void {
    this.#isHolding = true
  }

  /** Assigns the buffered lines to the checkpoint being captured. The guest must be paused. */
  capture(): CapturedLines {
    const captured: CapturedLines = { epoch: undefined, lines: this.#current }
    this.#current = []
    if (captured.lines.length > 0) this.#captured.push(captured)
    return captured
  }

  /** Sets the number of a captured checkpoint, which may already have been released. */
  sealed(captured: CapturedLines, epoch: number): readonly string[] {
    captured.epoch = epoch
    return this.release(this.#releasedEpoch)
  }

  /** Releases the lines of all checkpoints up to `epoch`. */
  release(epoch: number): readonly string[] {
    this.#releasedEpoch = epoch
    const isFree = (one: CapturedLines): boolean => one.epoch !== undefined && one.epoch <= epoch
    const lines = this.#captured.filter(isFree).flatMap((one) => one.lines)
    this.#captured = this.#captured.filter((one) => !isFree(one))
    if (lines.length > 0) this.#isFull = false
    this.#heldBytes -= bytesOf(lines)
    return lines
  }

  /** Releases everything, and lets later lines pass at once. */
  open(): readonly string[] {
    this.#isHolding = false
    const lines = [...this.#captured.flatMap((one) => one.lines), ...this.#current]
    this.#captured = []
    this.#current = []
    this.#isFull = false
    this.#heldBytes = 0
    return lines
  }
}
