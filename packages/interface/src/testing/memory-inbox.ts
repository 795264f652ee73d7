import { addAbortListener } from 'node:events'
import type { BulkMessage, BulkPriority } from '../bulk-channel.ts'

/** The received messages that the consumer has not pulled yet, with a limit per class. */
export class MemoryInbox {
  readonly #limits: Readonly<Record<BulkPriority, number>>
  readonly #queues: Readonly<Record<BulkPriority, BulkMessage[]>> = { control: [], bulk: [] }
  readonly #unread: Record<BulkPriority, number> = { control: 0, bulk: 0 }
  readonly #onCredit: () => void
  #wake: () => void = () => {}
  #discarding = false
  #end: { readonly error?: Error } | undefined

  constructor(limits: Readonly<Record<BulkPriority, number>>, onCredit: () => void) {
    this.#limits = limits
    this.#onCredit = onCredit
  }

  fits(priority: BulkPriority, bytes: number): boolean {
    return this.#discarding || this.#unread[priority] + bytes <= this.#limits[priority]
  }

  push(message: BulkMessage): void {
    if (this.#discarding) return
    this.#unread[message.priority] += message.bytes.byteLength
    this.#queues[message.priority].push(message)
    this.#wake()
  }

  /**
   * Takes the next message, control first. It counts as unread until {@link credit} is called. Note
   * its length first, because the consumer may transfer its buffer.
   */
  shift(): BulkMessage | undefined {
    return this.#queues.control.shift() ?? this.#queues.bulk.shift()
  }

  credit(priority: BulkPriority, bytes: number): void {
    this.#unread[priority] -= bytes
    this.#onCredit()
  }

  /** Discards queued and future messages, because there is no consumer any more. */
  discard(): void {
    this.#discarding = true
    this.#queues.control.length = 0
    this.#queues.bulk.length = 0
    this.#onCredit()
  }

  /** Marks the end of the messages. Only the first call has an effect. */
  end(error?: Error): void {
    this.#end ??= error === undefined ? {} : { error }
    this.#wake()
  }

  get ended(): { readonly error?: Error } | undefined {
    return this.#end
  }

  /** Resolves at the next {@link push}, {@link end} or abort. It supports only one waiter. */
  async changed(signal: AbortSignal | undefined): Promise<void> {
    using _ = signal && addAbortListener(signal, () => this.#wake())
    await new Promise<void>((resolve) => (this.#wake = resolve))
  }
}
