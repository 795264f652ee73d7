/**
 * Limits the unacknowledged bytes in a tunnel over TCP. Without a limit, the socket would queue
 * seconds of one download before every other packet, and no sender inside would notice a loss.
 *
 * The limit is twice what was acknowledged in a round trip plus 50 ms. It doubles while the path
 * has room, and otherwise keeps the queue near a round trip plus 100 ms.
 */
import type { MonotonicMs } from '@mycelium/interface'

/** The least limit. A protected guest releases about this much at once. */
export const WINDOW_BYTES_MIN: number = 512 * 1024
/** The highest limit, which bounds the memory of a peer that acknowledges without reading. */
export const WINDOW_BYTES_MAX: number = 16 * 1024 * 1024
const SLACK_MS = 50
/** The limit follows the best of this many intervals, because a guest sends in bursts. */
const INTERVALS_KEPT = 8

export class SendWindow {
  #sent = 0
  #acknowledged = 0
  #roundTripMs = Infinity
  /** The message whose round trip is being measured. */
  #probe: { readonly end: number; readonly at: MonotonicMs } | undefined
  #interval = { at: -Infinity, from: 0 }
  #amounts: readonly number[] = []

  /** How many more bytes may be sent now. */
  get room(): number {
    const wanted = 2 * Math.max(this.#acknowledged - this.#interval.from, ...this.#amounts)
    const limit = Math.min(Math.max(wanted, WINDOW_BYTES_MIN), WINDOW_BYTES_MAX)
    return limit - (this.#sent - this.#acknowledged)
  }

  sent(bytes: number, now: MonotonicMs): void {
    this.#sent += bytes
    this.#probe ??= { end: this.#sent, at: now }
  }

  /** Takes the total of bytes that the peer has received. Returns false if it is impossible. */
  acknowledged(total: number, now: MonotonicMs): boolean {
    if (total < this.#acknowledged || total > this.#sent) return false
    if (this.#probe !== undefined && total >= this.#probe.end) {
      this.#roundTripMs = Math.min(this.#roundTripMs, now - this.#probe.at)
      this.#probe = undefined
    }
    if (now - this.#interval.at >= this.#roundTripMs + SLACK_MS) {
      const amount = this.#acknowledged - this.#interval.from
      this.#amounts = [...this.#amounts, amount].slice(-INTERVALS_KEPT)
      this.#interval = { at: now, from: this.#acknowledged }
    }
    this.#acknowledged = total
    return true
  }
}
