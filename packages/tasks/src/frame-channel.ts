import { type BulkChannel, BulkClosedError, type BulkMessage } from '@mycelium/interface'
import { joinBytes } from '@mycelium/interface/bytes'
import { errorOf } from '@mycelium/interface/errors'
import { TaskFrameError } from './errors.ts'

/** The first byte of each message says whether the frame ends with that message. */
const MORE = Uint8Array.of(0)
const LAST = Uint8Array.of(1)
const HEADER_BYTES = 1

/**
 * Sends and receives frames over a channel, splitting large frames into several messages. Ordinary
 * frames stay in order. Urgent frames fit in one message and overtake them.
 */
export class FrameChannel {
  readonly #channel: BulkChannel
  readonly #assembler: FrameAssembler
  readonly #unsent: Uint8Array[] = []
  #isSending = false
  #onSent: PromiseWithResolvers<void> | undefined

  /** @param init - the size of the largest frame accepted from the peer, in bytes */
  constructor(channel: BulkChannel, { frameBytesMax }: { readonly frameBytesMax: number }) {
    this.#channel = channel
    this.#assembler = new FrameAssembler(frameBytesMax)
  }

  /** The number of frames that the channel has not accepted yet. */
  get unsentCount(): number {
    return this.#unsent.length
  }

  /** Queues a frame and returns at once. The caller must bound the queue. */
  send(frame: Uint8Array): void {
    this.#unsent.push(frame)
    if (!this.#isSending) void this.#sendAll()
  }

  /** Resolves when fewer than `count` frames are unsent, or the channel is closed. */
  async untilUnsentBelow(count: number): Promise<void> {
    while (this.#unsent.length >= count && this.#channel.state !== 'closed') {
      this.#onSent ??= Promise.withResolvers()
      await this.#onSent.promise
    }
  }

  /** Sends a frame ahead of the queue. Never rejects, because `read` reports channel failures. */
  async sendUrgent(frame: Uint8Array): Promise<void> {
    try {
      await this.#channel.send([LAST, frame], { priority: 'control' })
    } catch {
      // `read` reports the same error.
    }
  }

  /**
   * Passes each incoming frame to `take`, one at a time, until the peer closes the channel. If
   * `take` fails or a frame is malformed, the channel is aborted.
   *
   * @throws `ERR_TASKS_FRAME`, or the error of `take` or of the channel
   */
  async read(take: (body: Uint8Array) => void | Promise<void>): Promise<void> {
    const channel = this.#channel
    for await (const message of channel.receive()) {
      try {
        const body = this.#assembler.push(message)
        if (body !== undefined) await take(body)
      } catch (error) {
        // Abort first: leaving the loop would wait until the peer has read all that we sent.
        this.abort(error)
        throw error
      }
    }
    this.abort(new BulkClosedError(channel.purpose)) // close our half too
  }

  /** Stops the channel in both directions. Idempotent. */
  abort(reason: unknown): void {
    this.#channel.abort(errorOf(reason))
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true
    const partBytes = this.#channel.messageBytesMax - HEADER_BYTES
    try {
      for (let frame = this.#unsent[0]; frame !== undefined; frame = this.#unsent[0]) {
        for (let at = 0; at < frame.length; at += partBytes) {
          const part = frame.subarray(at, at + partBytes)
          await this.#channel.send([at + partBytes >= frame.length ? LAST : MORE, part])
        }
        this.#unsent.shift()
        this.#notifySent()
      }
    } catch {
      this.#unsent.length = 0 // `read` reports the same error
      this.#notifySent()
    } finally {
      this.#isSending = false
    }
  }

  #notifySent(): void {
    this.#onSent?.resolve()
    this.#onSent = undefined
  }
}

/** Reassembles frames from messages, one frame at a time. */
class FrameAssembler {
  readonly #bytesMax: number
  #parts: Uint8Array[] = []
  #length = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /**
   * Returns the frame that this message completes.
   * @throws {TaskFrameError} if it is invalid
   */
  push({ bytes, priority }: BulkMessage): Uint8Array | undefined {
    const part = bytes.subarray(HEADER_BYTES)
    const isLast = bytes[0] === LAST[0]
    if (priority === 'control') {
      if (!isLast) throw new TaskFrameError('an urgent frame spans several messages')
      return part
    }
    this.#length += part.length
    if (this.#length > this.#bytesMax) {
      throw new TaskFrameError(`it has more than ${this.#bytesMax} bytes`)
    }
    if (!isLast && part.length === 0) throw new TaskFrameError('a part without bytes')
    this.#parts.push(part)
    if (!isLast) return undefined
    const whole = joinBytes(this.#parts)
    this.#parts = []
    this.#length = 0
    return whole
  }
}
