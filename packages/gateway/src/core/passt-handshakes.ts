/**
 * Keeps a second handshake segment of a connection from passt until it has answered the first.
 *
 * Debian 12's passt (2023-03-09) loops for ever if one read holds a SYN and a further segment of
 * the same connection: `tap4_handler` counts the first segment twice. A guest repeats its SYN after
 * a second, so both arrive together whenever the path to passt has stalled for that long.
 */
import { readPacket, TCP, TCP_FLAGS_AT } from './packet.ts'
import { RESET, SYN } from './tcp-segment.ts'

/** This is how long passt tries to connect. A SYN that is still unanswered then was lost. */
export const ANSWER_WAIT_MS = 10_000
/** The most unanswered handshakes that are remembered. The oldest is forgotten first. */
export const UNANSWERED_MAX = 4_096

export class PasstHandshakes {
  /** The time of each unanswered SYN by its connection, oldest first. */
  readonly #sentAt = new Map<string, number>()

  /** Returns false if this frame from the guest must be dropped. TCP recovers from the loss. */
  admits(frame: Uint8Array, now: number): boolean {
    const packet = readPacket(frame)
    if (packet?.protocol !== TCP || packet.part === 'later') return true
    const flags = frame[packet.bodyAt + TCP_FLAGS_AT] ?? 0
    if ((flags & (SYN | RESET)) === 0) return true
    const key = `${packet.from.port} ${packet.to.address} ${packet.to.port}`
    this.#forgetExpired(now)
    if (this.#sentAt.has(key)) return false
    if ((flags & SYN) !== 0) this.#sentAt.set(key, now)
    return true
  }

  /** Notes a frame that passt sends to the guest. */
  noteAnswer(frame: Uint8Array): void {
    const packet = this.#sentAt.size > 0 ? readPacket(frame) : undefined
    if (packet?.protocol !== TCP) return
    this.#sentAt.delete(`${packet.to.port} ${packet.from.address} ${packet.from.port}`)
  }

  #forgetExpired(now: number): void {
    for (const [key, sentAt] of this.#sentAt) {
      if (now - sentAt < ANSWER_WAIT_MS && this.#sentAt.size <= UNANSWERED_MAX) return
      this.#sentAt.delete(key)
    }
  }
}
