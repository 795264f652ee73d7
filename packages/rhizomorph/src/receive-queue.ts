import { addAbortListener } from 'node:events'
import type { BulkMessage, BulkPriority } from '@mycelium/interface'

/** Delivered messages that the consumer has not pulled. Bounded by the credit that the peer has. */
export class ReceiveQueue {
  readonly #queues: Readonly<Record<BulkPriority, BulkMessage[]>> = { control: [], bulk: [] }
  readonly #onConsumed: (priority: BulkPriority, bytes: number) => void
  #wake: () => void = () => {}
  #discarding = false
  #end: { readonly error?: Error } | undefined

  /** `onConsumed` is called once per message, when the consumer has finished with it. */
  constructor(onConsumed: (priority: BulkPriority, bytes: number) => void) {
    this.#onConsumed = onConsumed
  }

  push(message: BulkMessage): void {
    if (this.#discarding) {
      this.consumed(message.priority, message.bytes.byteLength)
      return
    }
    this.#queues[message.priority].push(message)
    this.#wake()
  }

  /**
   * Returns the next message, control first. {@link consumed} returns its credit. Record its length
   * before passing it on, because the consumer may transfer its memory.
   */
  shift(): BulkMessage | undefined {
    return this.#queues.control.shift() ?? this.#queues.bulk.shift()
  }

  consumed(priority: BulkPriority, bytes: number): void {
    this.#onConsumed(priority, bytes)
  }

  /** Discards all queued and future messages, because nobody will read them. */
  discard(): void {
    this.#discarding = true
    for (const queue of [this.#queues.control, this.#queues.bulk]) {
      for (const { priority, bytes } of queue.splice(0)) this.consumed(priority, bytes.byteLength)
    }
  }

  /** Marks the end of the stream. Only the first call has an effect. */
  end(error?: Error): void {
    this.#end ??= error === undefined ? {} : { error }
    this.#wake()
  }

  get ended(): { readonly error?: Error } | undefined {
    return this.#end
  }

  /** Resolves at the next {@link push}, {@link end} or abort. For one waiter. */
  async changed(signal: AbortSignal | undefined): Promise<void> {
    using _ = signal && addAbortListener(signal, () => this.#wake())
    await new Promise<void>((resolve) => (this.#wake = resolve))
  }
}
