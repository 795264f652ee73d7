import { type BulkChannel, BulkConsumedError, type BulkMessage } from '@mycelium/interface'
import type { ReceiveQueue } from './receive-queue.ts'

type Messages = AsyncGenerator<BulkMessage, void, undefined>
type Owner = Pick<BulkChannel, 'purpose' | 'close'>

/** The single reader of a channel. */
export class ChannelConsumer {
  readonly #channel: Owner
  readonly #queue: ReceiveQueue
  readonly #hasSendingEnded: () => boolean
  #state: 'none' | 'active' | 'gone' = 'none'

  constructor(channel: Owner, queue: ReceiveQueue, hasSendingEnded: () => boolean) {
    this.#channel = channel
    this.#queue = queue
    this.#hasSendingEnded = hasSendingEnded
  }

  get state(): 'none' | 'active' | 'gone' {
    return this.#state
  }

  /** Returns the messages, as {@link BulkChannel.receive} specifies. */
  claim(signal: AbortSignal | undefined): Messages {
    const isSecond = this.#state !== 'none'
    if (!isSecond) this.#state = 'active'
    return this.#consume(isSecond, signal)
  }

  async *#consume(isSecond: boolean, signal: AbortSignal | undefined): Messages {
    if (isSecond) throw new BulkConsumedError(this.#channel.purpose)
    let isLeft = true
    try {
      while (!signal?.aborted) {
        const message = this.#queue.shift()
        if (message !== undefined) {
          const { byteLength } = message.bytes
          yield message
          this.#queue.consumed(message.priority, byteLength)
        } else if (this.#queue.ended !== undefined) {
          isLeft = false
          const { error } = this.#queue.ended
          if (error !== undefined) throw error
          if (this.#hasSendingEnded()) await this.#channel.close()
          return
        } else {
          await this.#queue.changed(signal)
        }
      }
      isLeft = false
    } finally {
      this.#state = 'gone'
      if (isLeft) await this.#channel.close()
    }
    this.#state = 'none' // An abort ends only this loop, so another may follow.
    throw signal.reason
  }
}
