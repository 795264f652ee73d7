import { MESSAGES_AHEAD_MAX } from './session-constants.ts'
import type { DataPiece, ReceivedState, SessionLimits } from './session-types.ts'
import { SessionViolation } from './session-violation.ts'

/** A partly received message. */
interface Partial {
  readonly bytes: Uint8Array
  /** One byte per fragment: 1 if it has been received. */
  readonly there: Uint8Array
  /** The number of fragments not yet received. */
  missing: number
}

/** The position within the fragment that a link is receiving. */
export interface Cursor {
  readonly piece: Pick<DataPiece, 'priority' | 'sequence' | 'totalBytes'>
  /** Where in the message its next byte goes. */
  readonly at: number
}

export interface IncomingLaneInit extends SessionLimits {
  readonly windowBytes: number
  readonly fragmentBytes: number
  readonly allocate: (bytes: number) => Uint8Array
}

/**
 * Reassembles the incoming messages of one class. Fragments may arrive over several links, in any
 * order and more than once. Messages are delivered in sequence, and a window bounds the unconsumed
 * bytes.
 */
export class IncomingLane {
  readonly #allocate: (bytes: number) => Uint8Array
  readonly #fragmentBytes: number
  #windowBytes: number
  #messageBytesMax: number
  #delivered = 0
  #deliveredBytes = 0
  #consumedBytes = 0
  /** The consumed bytes that the last report has named. */
  #reportedBytes = 0
  /** The messages that have started to arrive but are not delivered, including complete ones. */
  readonly #partials = new Map<number, Partial>()
  #partialBytes = 0

  constructor(init: IncomingLaneInit) {
    this.#allocate = init.allocate
    this.#fragmentBytes = init.fragmentBytes
    this.#windowBytes = init.windowBytes
    this.#messageBytesMax = init.messageBytesMax
  }

  get deliveredBytes(): number {
    return this.#deliveredBytes
  }

  get state(): ReceivedState {
    return { delivered: this.#delivered, consumedBytes: this.#consumedBytes }
  }

  /** True if the peer may lack the credit for its next message until it gets another report. */
  get mayBlockPeer(): boolean {
    const usedBytes = this.#deliveredBytes + this.#partialBytes - this.#reportedBytes
    return usedBytes + this.#messageBytesMax > this.#windowBytes
  }

  /** Records that the peer is sent the current {@link state}. */
  reported(): void {
    this.#reportedBytes = this.#consumedBytes
  }

  /** Lowers the limits to the negotiated ones. Call it only before the first message. */
  narrow(windowBytes: number, { messageBytesMax }: SessionLimits): void {
    this.#windowBytes = Math.min(this.#windowBytes, windowBytes)
    this.#messageBytesMax = messageBytesMax
  }

  consumed(bytes: number): void {
    this.#consumedBytes += bytes
  }

  /**
   * Takes the next piece from a link, which was at `cursor`.
   *
   * @returns the new cursor, or `undefined` if the fragment is complete
   * @throws {SessionViolation} the piece is misaligned, does not continue at the cursor, is too
   * long or exceeds the peer's credit. The announced size is checked before memory is allocated.
   */
  piece(piece: DataPiece, cursor: Cursor | undefined): Cursor | undefined {
    const { sequence, offset, totalBytes, bytes } = piece
    const fragment = Math.floor(offset / this.#fragmentBytes)
    const start = fragment * this.#fragmentBytes
    const end = Math.min(start + this.#fragmentBytes, totalBytes)
    const expected = cursor?.at ?? start
    if (offset !== expected || !isSame(cursor, piece)) {
      throw new SessionViolation(`byte ${offset} of ${totalBytes} came at ${expected}`)
    }
    if (offset + bytes.byteLength > end) {
      throw new SessionViolation(`a piece reaches beyond byte ${end} of its message`)
    }
    this.#checkSize(totalBytes)
    const isWhole = offset + bytes.byteLength === end
    if (sequence >= this.#delivered) this.#fill(piece, fragment, isWhole)
    return isWhole ? undefined : { piece, at: offset + bytes.byteLength }
  }

  /** Returns the next message in sequence, if it is complete. */
  take(): Uint8Array | undefined {
    const partial = this.#partials.get(this.#delivered)
    if (partial === undefined || partial.missing > 0) return undefined
    const { bytes } = partial
    this.#partials.delete(this.#delivered)
    this.#partialBytes -= bytes.byteLength
    this.#delivered++
    this.#deliveredBytes += bytes.byteLength
    return bytes
  }

  #fill({ sequence, offset, totalBytes, bytes }: DataPiece, fragment: number, isWhole: boolean) {
    const partial = this.#partials.get(sequence) ?? this.#begin(sequence, totalBytes)
    if (partial.bytes.byteLength !== totalBytes) {
      const length = partial.bytes.byteLength
      throw new SessionViolation(`message ${sequence} has ${totalBytes} bytes and ${length}`)
    }
    if (partial.there[fragment] === 1) return
    partial.bytes.set(bytes, offset)
    if (!isWhole) return
    partial.there[fragment] = 1
    partial.missing--
  }

  #checkSize(totalBytes: number): void {
    if (totalBytes < 1 || totalBytes > this.#messageBytesMax) {
      throw new SessionViolation(`announces ${totalBytes} of ${this.#messageBytesMax} bytes`)
    }
  }

  #begin(sequence: number, totalBytes: number): Partial {
    if (sequence >= this.#delivered + MESSAGES_AHEAD_MAX) {
      throw new SessionViolation(`message ${sequence} came while ${this.#delivered} is missing`)
    }
    const unreadBytes = this.#deliveredBytes - this.#consumedBytes
    if (unreadBytes + this.#partialBytes + totalBytes > this.#windowBytes) {
      throw new SessionViolation(`sends ${totalBytes} bytes without credit`)
    }
    const missing = Math.ceil(totalBytes / this.#fragmentBytes)
    const there = new Uint8Array(missing)
    const partial = { bytes: this.#allocate(totalBytes), there, missing }
    this.#partials.set(sequence, partial)
    this.#partialBytes += totalBytes
    return partial
  }
}

function isSame(cursor: Cursor | undefined, piece: DataPiece): boolean {
  if (cursor === undefined) return true
  const { sequence, totalBytes } = cursor.piece
  return sequence === piece.sequence && totalBytes === piece.totalBytes
}
