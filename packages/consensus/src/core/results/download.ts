import type { Piece } from './messages.ts'

/** Reassembles bytes of a known length that one peer sends in pieces. */
export class Download {
  readonly bytes: Uint8Array
  #offset = 0
  #hasMoved = false

  constructor(length: number) {
    this.bytes = new Uint8Array(length)
  }

  /** The offset of the next expected piece. */
  get offset(): number {
    return this.#offset
  }

  get isWhole(): boolean {
    return this.#offset === this.bytes.length
  }

  /** Adds a piece, or returns false if it is not the next one. */
  add({ offset, data }: Omit<Piece, 'spec'>): boolean {
    if (offset !== this.#offset || offset + data.length > this.bytes.length) return false
    this.bytes.set(data, offset)
    this.#offset += data.length
    this.#hasMoved = true
    return true
  }

  /** Returns whether nothing arrived since the last call. Only then is a piece requested again. */
  checkStalled(): boolean {
    const isStalled = !this.#hasMoved
    this.#hasMoved = false
    return isStalled
  }
}
