import { joinBytes } from '@mycelium/interface/bytes'
import { HELLO_BYTES_MAX, HELLO_PIECES_MAX } from './server-name.ts'

interface Piece {
  readonly at: number
  readonly data: Uint8Array
}

/** Puts the first bytes of a TCP stream in order. It holds at most {@link HELLO_BYTES_MAX}. */
export class HelloBuffer {
  /** The pieces that wait behind a gap, in the order of the stream. */
  #early: Piece[] = []
  #count = 0
  #endsAt: number | undefined
  /** The bytes up to the first gap. */
  bytes: Uint8Array = new Uint8Array()

  /** True if the stream ends after `bytes`. */
  get hasEnded(): boolean {
    return this.#endsAt === this.bytes.length
  }

  /** True if it takes no more pieces. */
  get isExhausted(): boolean {
    return this.#count >= HELLO_PIECES_MAX
  }

  /** Copies a piece. What does not fit is dropped, so its sender has to repeat it. */
  add({ at, data }: Piece, isLast: boolean): void {
    if (this.isExhausted || at < 0 || at >= HELLO_BYTES_MAX) return
    this.#count++
    if (isLast) this.#endsAt = at + data.length
    const added = { at, data: new Uint8Array(data.subarray(0, HELLO_BYTES_MAX - at)) }
    const pieces = [...this.#early, added].sort((one, other) => one.at - other.at)
    this.#early = []
    let end = this.bytes.length
    for (const piece of pieces) {
      if (piece.at + piece.data.length <= end) continue
      const rest = piece.at < end ? { at: end, data: piece.data.slice(end - piece.at) } : piece
      if (rest.at === this.bytes.length) this.bytes = joinBytes([this.bytes, rest.data])
      else this.#early.push(rest)
      end = rest.at + rest.data.length
    }
  }
}
