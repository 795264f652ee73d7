import type { BulkPriority } from '@mycelium/interface'
import type { SessionEnds } from './session-ends.ts'
import type { SessionLanes } from './session-lanes.ts'
import type { OutgoingMessage, SessionEffect, SessionState } from './session-types.ts'

/** The user's messages in both directions. It turns what the lanes decide into effects. */
export class SessionMessages<Message extends OutgoingMessage> {
  readonly #lanes: SessionLanes<Message>
  readonly #ends: SessionEnds
  readonly #effects: SessionEffect<Message>[]

  constructor(lanes: SessionLanes<Message>, ends: SessionEnds, effects: SessionEffect<Message>[]) {
    this.#lanes = lanes
    this.#ends = ends
    this.#effects = effects
  }

  /** True if this end is closing, and the peer has acknowledged every message. */
  get isCloseComplete(): boolean {
    return this.#ends.isClosing && this.#lanes.allAcknowledged
  }

  send(message: Message): void {
    if (this.#ends.isClosed) return this.reject(message)
    this.#lanes.push(message)
    this.#acceptWaiting()
  }

  withdraw(message: Message): void {
    if (!this.#lanes.withdraw(message)) return
    this.reject(message)
    this.#acceptWaiting()
  }

  reject(message: Message): void {
    this.#effects.push({ type: 'rejected', message })
  }

  rejectWaiting(): void {
    for (const message of this.#lanes.takeWaiting()) this.reject(message)
  }

  /** Releases the messages that the peer has received, and accepts others in their place. */
  acknowledge(state: SessionState): void {
    for (const message of this.#lanes.acknowledge(state)) {
      this.#effects.push({ type: 'released', message })
    }
    this.#ends.heard(state)
    this.#acceptWaiting()
  }

  #acceptWaiting(): void {
    for (const message of this.#lanes.accept()) this.#effects.push({ type: 'accepted', message })
  }

  /** Delivers the messages of a class that are complete and in order. */
  deliver(priority: BulkPriority): void {
    let bytes = this.#lanes.take(priority)
    while (bytes !== undefined) {
      this.#effects.push({ type: 'deliver', priority, bytes })
      bytes = this.#lanes.take(priority)
    }
    this.checkPeerEnd()
  }

  checkPeerEnd(): void {
    if (this.#ends.hasPeerJustEnded(this.#lanes.delivered)) {
      this.#effects.push({ type: 'peer-ended' })
    }
  }
}
