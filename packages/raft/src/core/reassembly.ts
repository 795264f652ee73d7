import type { MonotonicMs } from '@mycelium/interface'
import { joinBytes } from '@mycelium/interface/bytes'
import { StreamError } from '../errors.ts'
import { WIRE_BYTES_MAX } from '../wire.ts'

/** The room in a chunked message for a snapshot's header. */
const HEAD_BYTES_MAX = 2 ** 20
/** The room for incomplete appends beside one snapshot of the largest size. */
const APPENDS_BYTES_MAX = 64 * 2 ** 20
/** How long an incomplete message is kept without receiving a chunk. */
export const REASSEMBLY_IDLE_MS = 15_000

/** A piece of a message that is too long for the transport. */
export interface Chunk {
  /** The id that distinguishes the messages of one sender. */
  readonly stream: number
  /** The chunk's sequence number, starting at 0. */
  readonly number: number
  readonly isLast: boolean
  /**
   * In chunk 0, the length of the snapshot message that precedes the snapshot's data. It is 0 if
   * all the bytes are one encoded message.
   */
  readonly headLength: number
  readonly bytes: Uint8Array
}

export interface Assembled {
  readonly headLength: number
  readonly bytes: Uint8Array
}

interface Partial {
  readonly stream: number
  readonly headLength: number
  readonly parts: Uint8Array[]
  length: number
  touchedAt: MonotonicMs
}

/** Reassembles chunked messages, one per sender at a time, in order and in bounded memory. */
export class Reassembly {
  readonly #bytesMax: number
  readonly #messageBytesMax: number
  readonly #partials = new Map<string, Partial>()
  #bytes = 0

  /** @param limits - the size of a snapshot's data, and the total size of incomplete messages */
  constructor(limits: { readonly stateBytesMax?: number; readonly bytesMax?: number } = {}) {
    this.#messageBytesMax = (limits.stateBytesMax ?? WIRE_BYTES_MAX) + HEAD_BYTES_MAX
    this.#bytesMax = limits.bytesMax ?? this.#messageBytesMax + APPENDS_BYTES_MAX
  }

  /** The number of incomplete messages. */
  get count(): number {
    return this.#partials.size
  }

  /** The total size of the incomplete messages. */
  get bytes(): number {
    return this.#bytes
  }

  /**
   * Adds a chunk and takes ownership of its bytes. Returns the message after its last chunk.
   *
   * @throws {StreamError} `ERR_RAFT_STREAM` if the chunk is out of order or exceeds a limit
   */
  add(sender: string, chunk: Chunk, now: MonotonicMs): Assembled | undefined {
    const { stream, number, isLast, headLength, bytes } = chunk
    if (number === 0) this.drop(sender)
    const partial =
      number === 0
        ? { stream, headLength, parts: [], length: 0, touchedAt: now }
        : this.#partials.get(sender)
    if (partial?.stream !== stream || partial.parts.length !== number) {
      this.drop(sender)
      throw new StreamError(`chunk ${number} is out of order`)
    }
    const length = bytes.byteLength
    const isTooMuch =
      partial.length + length > this.#messageBytesMax || this.#bytes + length > this.#bytesMax
    if (isTooMuch) {
      this.drop(sender)
      throw new StreamError(`${length} more bytes would exceed the reassembly limit`)
    }
    this.#partials.set(sender, partial)
    partial.parts.push(bytes)
    partial.length += length
    partial.touchedAt = now
    this.#bytes += length
    if (!isLast) return undefined
    this.drop(sender)
    return { headLength: partial.headLength, bytes: joinBytes(partial.parts) }
  }

  /** Discards the sender's incomplete message. */
  drop(sender: string): void {
    const partial = this.#partials.get(sender)
    if (partial === undefined) return
    this.#partials.delete(sender)
    this.#bytes -= partial.length
  }

  /** Discards the messages that have been idle for too long. */
  expire(now: MonotonicMs): void {
    for (const [sender, { touchedAt }] of this.#partials) {
      if (now - touchedAt >= REASSEMBLY_IDLE_MS) this.drop(sender)
    }
  }
}
