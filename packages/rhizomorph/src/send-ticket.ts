import type { BulkPriority, BulkSendOptions, Bytes } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import type { OutgoingMessage } from './core/session-types.ts'

/** One call of `send`, from the call to the release of its memory. */
export class SendTicket implements OutgoingMessage {
  readonly priority: BulkPriority
  readonly bytes: number
  parts: readonly Uint8Array[]
  readonly #onReleased: (() => void) | undefined
  readonly #signal: AbortSignal | undefined
  readonly #settled = Promise.withResolvers<void>()
  #withdraw: (() => void) | undefined
  /** The number of pending writes that read its memory. */
  #holds = 0
  #isReleased = false

  constructor(message: Bytes, options: BulkSendOptions) {
    this.priority = options.priority ?? 'bulk'
    this.#onReleased = options.onReleased
    this.#signal = options.signal
    this.parts = partsOf(message)
    this.bytes = this.parts.reduce((sum, part) => sum + part.byteLength, 0)
  }

  /** Settles when the message is accepted or will never be. */
  get accepted(): Promise<void> {
    return this.#settled.promise
  }

  /** Calls `withdraw` when the caller aborts before the message is accepted. */
  onAbort(withdraw: () => void): void {
    this.#withdraw = withdraw
    this.#signal?.addEventListener('abort', withdraw)
  }

  /** Accepts the message into the buffer. It is copied unless the caller passed `onReleased`. */
  accept(): void {
    if (this.#onReleased === undefined) this.parts = [Buffer.concat(this.parts, this.bytes)]
    this.#settle()
    this.#settled.resolve()
  }

  /** Rejects the send, with the caller's abort reason if there is one. */
  reject(error: Error): void {
    this.#settle()
    this.release()
    this.#settled.reject(this.#signal?.aborted === true ? this.#signal.reason : error)
  }

  /** Keeps the memory in use for one write, until {@link letGo}. */
  hold(): void {
    this.#holds++
  }

  letGo(): void {
    this.#holds--
    this.#free()
  }

  /** Marks the message as done. Its memory is released when the last write has finished. */
  release(): void {
    this.#isReleased = true
    this.#free()
  }

  #free(): void {
    if (!this.#isReleased || this.#holds > 0) return
    this.parts = []
    this.#onReleased?.()
  }

  #settle(): void {
    if (this.#withdraw !== undefined) this.#signal?.removeEventListener('abort', this.#withdraw)
  }
}

function partsOf(message: Bytes): readonly Uint8Array[] {
  if (message instanceof Uint8Array) return [message]
  if (typeof message?.[Symbol.iterator] !== 'function') checkType('message', message, 'bytes')
  const parts = [...message]
  for (const part of parts) {
    if (!(part instanceof Uint8Array)) {
      throw new TypeError(`message must be Bytes, got ${typeof part}`)
    }
  }
  return parts
}
