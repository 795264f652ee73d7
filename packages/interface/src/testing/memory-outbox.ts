import { addAbortListener } from 'node:events'
import type { Bytes } from '../base.ts'
import type { BulkPriority, BulkSendOptions } from '../bulk-channel.ts'
import { concatBytes } from '../bytes.ts'

/** The maximum number of waiting `send` calls, as {@link BulkChannel.send} specifies. */
export const SENDS_WAITING_MAX = 1_024

export interface OutgoingMessage {
  readonly priority: BulkPriority
  readonly bytes: number
  /** The sender's own buffers while `inPlace`, or else a copy. */
  parts: readonly Uint8Array[]
  readonly released: () => void
}

interface Waiting {
  readonly message: OutgoingMessage
  readonly inPlace: boolean
  readonly resolve: () => void
  readonly reject: (reason: unknown) => void
}

interface Flush extends PromiseWithResolvers<void> {
  /** The number of messages of each class that must be acknowledged. */
  readonly control: number
  readonly bulk: number
}

/** The send queues of one end, per class: waiting calls and accepted messages. */
export class MemoryOutbox {
  readonly #limits: Readonly<Record<BulkPriority, number>>
  readonly #waiting: Readonly<Record<BulkPriority, Waiting[]>> = { control: [], bulk: [] }
  readonly #accepted: Readonly<Record<BulkPriority, OutgoingMessage[]>> = { control: [], bulk: [] }
  readonly #unacknowledged: Record<BulkPriority, number> = { control: 0, bulk: 0 }
  readonly #acknowledgedCount: Record<BulkPriority, number> = { control: 0, bulk: 0 }
  readonly #flushing = new Set<Flush>()
  acceptedBytes = 0
  acknowledgedBytes = 0

  constructor(limits: Readonly<Record<BulkPriority, number>>) {
    this.#limits = limits
  }

  get waitingCount(): number {
    return this.#waiting.control.length + this.#waiting.bulk.length
  }

  async send(message: OutgoingMessage, options: BulkSendOptions): Promise<void> {
    const { signal } = options
    await new Promise<void>((resolve, reject) => {
      const withdraw = (): void => {
        const queue = this.#waiting[message.priority]
        queue.splice(queue.indexOf(waiting), 1)
        waiting.reject(signal?.reason)
        this.acceptWaiting() // a shorter one behind it may fit
      }
      const waiting: Waiting = {
        message,
        inPlace: options.onReleased !== undefined,
        resolve: () => {
          signal?.removeEventListener('abort', withdraw)
          resolve()
        },
        reject: (reason) => {
          signal?.removeEventListener('abort', withdraw)
          message.released()
          reject(reason)
        },
      }
      signal?.addEventListener('abort', withdraw)
      this.#waiting[message.priority].push(waiting)
      this.acceptWaiting()
    })
  }

  /** Accepts the waiting messages that now fit, in call order per class. */
  acceptWaiting(): void {
    for (const priority of ['control', 'bulk'] as const) {
      const queue = this.#waiting[priority]
      for (let first = queue[0]; first !== undefined; first = queue[0]) {
        const { message } = first
        if (this.#unacknowledged[priority] + message.bytes > this.#limits[priority]) break
        queue.shift()
        if (!first.inPlace) message.parts = [concatBytes(message.parts)]
        this.#unacknowledged[priority] += message.bytes
        this.acceptedBytes += message.bytes
        this.#accepted[priority].push(message)
        first.resolve()
      }
    }
  }

  /** Returns the next accepted message of a class. */
  peek(priority: BulkPriority): OutgoingMessage | undefined {
    return this.#accepted[priority][0]
  }

  /** Marks the first message of a class as delivered. */
  acknowledge(priority: BulkPriority): void {
    const message = this.#accepted[priority].shift()
    if (message === undefined) return
    this.#unacknowledged[priority] -= message.bytes
    this.acknowledgedBytes += message.bytes
    this.#acknowledgedCount[priority]++
    message.released()
    for (const flush of [...this.#flushing]) this.#settleIfDone(flush)
    this.acceptWaiting()
  }

  async flush(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    const until = (priority: BulkPriority): number =>
      this.#acknowledgedCount[priority] + this.#accepted[priority].length
    const flush = {
      ...Promise.withResolvers<void>(),
      control: until('control'),
      bulk: until('bulk'),
    }
    using _ = signal && addAbortListener(signal, () => flush.reject(signal.reason))
    this.#flushing.add(flush)
    this.#settleIfDone(flush)
    try {
      await flush.promise
    } finally {
      this.#flushing.delete(flush)
    }
  }

  #settleIfDone(flush: Flush): void {
    const { control, bulk } = this.#acknowledgedCount
    if (control >= flush.control && bulk >= flush.bulk) flush.resolve()
  }

  /** Rejects the calls that are waiting for buffer space. */
  refuseWaiting(error: Error): void {
    for (const queue of [this.#waiting.control, this.#waiting.bulk]) {
      for (const waiting of queue.splice(0)) waiting.reject(error)
    }
  }

  /** Releases all messages when the channel closes. */
  release(error: Error): void {
    this.refuseWaiting(error)
    for (const queue of [this.#accepted.control, this.#accepted.bulk]) {
      for (const message of queue.splice(0)) message.released()
    }
    for (const flush of [...this.#flushing]) flush.reject(error)
  }
}

/** @throws {TypeError} `message` is neither a Uint8Array nor an iterable of them */
export function partsOf(message: Bytes): readonly Uint8Array[] {
  const parts = message instanceof Uint8Array ? [message] : [...message]
  for (const part of parts) {
    if (!(part instanceof Uint8Array))
      throw new TypeError(`message must be Bytes, got ${typeof part}`)
  }
  return parts
}
