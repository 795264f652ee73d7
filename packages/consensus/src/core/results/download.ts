import type { Piece } from './messages.ts'

/** Bytes of a known length that come from one peer, piece after piece. */
export class Download {
  readonly bytes: Uint8Array
  #offset = 0
  #hasMoved = false

  constructor(length: number) {
    this.bytes = new Uint8Array(length)
  }

  /** Of the piece that is wanted next. */
  get offset(): number {
    return this.#offset
  }

  get isWhole(): boolean {
    return this.#offset === this.bytes.length
  }

  /** False: it is not the next one. */
  add({ offset, data }: Omit<Piece, 'spec'>): boolean {
    if (offset !== this.#offset || offset + data.length > this.bytes.length) return false
    this.bytes.set(data, offset)
    this.#offset += data.length
    this.#hasMoved = true
    return true
  }

  /** Whether nothing came since the last call: only then is a piece asked for again. */
  checkStalled(): boolean {
    const isStalled = !this.#hasMoved
    this.#hasMoved = false
    return isStalled
  }
}
