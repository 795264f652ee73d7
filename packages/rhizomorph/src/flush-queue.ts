import { addAbortListener } from 'node:events'
import type { Session } from './core/session.ts'
import type { SendTicket } from './send-ticket.ts'

interface Flush extends PromiseWithResolvers<void> {
  /** The number of messages of each class that must be acknowledged. */
  readonly control: number
  readonly bulk: number
}

/** The `flush` calls that are waiting for earlier messages to be acknowledged. */
export class FlushQueue {
  readonly #session: Session<SendTicket>
  readonly #flushes = new Set<Flush>()

  constructor(session: Session<SendTicket>) {
    this.#session = session
  }

  async wait(signal: AbortSignal | undefined): Promise<void> {
    const { control, bulk } = this.#session.progress
    const flush = {
      ...Promise.withResolvers<void>(),
      control: control.accepted,
      bulk: bulk.accepted,
    }
    using _ = signal && addAbortListener(signal, () => flush.reject(signal.reason))
    this.#flushes.add(flush)
    this.settle()
    try {
      await flush.promise
    } finally {
      this.#flushes.delete(flush)
    }
  }

  /** Call when something may have been acknowledged. */
  settle(): void {
    if (this.#flushes.size === 0) return
    const { control, bulk } = this.#session.progress
    for (const flush of [...this.#flushes]) {
      if (control.acknowledged >= flush.control && bulk.acknowledged >= flush.bulk) flush.resolve()
    }
  }

  reject(error: Error): void {
    for (const flush of [...this.#flushes]) flush.reject(error)
  }
}
