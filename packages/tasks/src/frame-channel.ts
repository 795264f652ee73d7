import { type BulkChannel, BulkClosedError, type BulkMessage } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { TaskFrameError } from './errors.ts'

/** The first byte of each message: whether the frame ends with it. */
const MORE = Uint8Array.of(0)
const LAST = Uint8Array.of(1)
const HEAD_BYTES = 1

/**
 * Frames over a channel. One that is longer than a message is cut into several. Large frames go in
 * order; urgent ones, of one message each, overtake them.
 */
export class FrameChannel {
  readonly #channel: BulkChannel
  readonly #assembler: FrameAssembler
  readonly #unsent: Uint8Array[] = []
  #isSending = false
  #onSent: PromiseWithResolvers<void> | undefined

  /** @param init - bytes of the longest frame that is taken from the other end */
  constructor(channel: BulkChannel, { frameBytesMax }: { readonly frameBytesMax: number }) {
    this.#channel = channel
    this.#assembler = new FrameAssembler(frameBytesMax)
  }

  /** Frames that are not accepted by the channel yet. */
  get unsentCount(): number {
    return this.#unsent.length
  }

  /** Returns at once. The caller bounds what is unsent. */
  send(frame: Uint8Array): void {
    this.#unsent.push(frame)
    if (!this.#isSending) void this.#sendAll()
  }

  /** Resolves when fewer than `count` are unsent, or the channel is over. */
  async untilUnsentBelow(count: number): Promise<void> {
    while (this.#unsent.length >= count && this.#channel.state !== 'closed') {
      this.#onSent ??= Promise.withResolvers()
      await this.#onSent.promise
    }
  }

  /** Rejects never: when the channel fails, its reader learns why. */
  async sendUrgent(frame: Uint8Array): Promise<void> {
    try {
      await this.#channel.send([LAST, frame], { priority: 'control' })
    } catch {
      // Told by `read` as well.
    }
  }

  /**
   * Gives `take` what the other end sends, one after the other, until it closes the channel. When
   * `take` fails, or a frame is malformed, the channel is aborted.
   *
   * @throws `ERR_TASKS_FRAME`; or what `take` or the channel fails with
   */
  async read(take: (body: Uint8Array) => void | Promise<void>): Promise<void> {
    const channel = this.#channel
    for await (const message of channel.receive()) {
      try {
        const body = this.#assembler.push(message)
        if (body !== undefined) await take(body)
      } catch (error) {
        // Before the loop is left: that would wait until the other end has read all it was sent.
        this.abort(error)
        throw error
      }
    }
    this.abort(new BulkClosedError(channel.purpose)) // also our half
  }

  /** Nothing more goes either way. Idempotent. */
  abort(reason: unknown): void {
    this.#channel.abort(errorOf(reason))
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true
    const partBytes = this.#channel.messageBytesMax - HEAD_BYTES
    try {
      for (let frame = this.#unsent[0]; frame !== undefined; frame = this.#unsent[0]) {
        for (let at = 0; at < frame.length; at += partBytes) {
          const part = frame.subarray(at, at + partBytes)
          await this.#channel.send([at + partBytes >= frame.length ? LAST : MORE, part])
        }
        this.#unsent.shift()
        this.#tellSent()
      }
    } catch {
      this.#unsent.length = 0 // told by `read` as well
      this.#tellSent()
    } finally {
      this.#isSending = false
    }
  }

  #tellSent(): void {
    this.#onSent?.resolve()
    this.#onSent = undefined
  }
}

/** Puts frames together, holding at most one. */
class FrameAssembler {
  readonly #bytesMax: number
  #parts: Uint8Array[] = []
  #length = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** The frame that ends with this message. @throws {TaskFrameError} it may not be */
  push({ bytes, priority }: BulkMessage): Uint8Array | undefined {
    const part = bytes.subarray(HEAD_BYTES)
    const isLast = bytes[0] === LAST[0]
    if (priority === 'control') {
      if (!isLast) throw new TaskFrameError('an urgent one in several messages')
      return part
    }
    this.#length += part.length
    if (this.#length > this.#bytesMax) {
      throw new TaskFrameError(`it has more than ${this.#bytesMax} bytes`)
    }
    if (!isLast && part.length === 0) throw new TaskFrameError('a part without bytes')
    this.#parts.push(part)
    if (!isLast) return undefined
    const whole = this.#parts.length === 1 ? part : joined(this.#parts, this.#length)
    this.#parts = []
    this.#length = 0
    return whole
  }
}

function joined(parts: readonly Uint8Array[], length: number): Uint8Array {
  const whole = new Uint8Array(length)
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}
