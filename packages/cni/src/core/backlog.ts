import { BACKLOG_BYTES_MAX, BACKLOG_BYTES_MIN, BACKLOG_MS_MAX } from '../constants.ts'

/**
 * Limits the data in flight on a channel by dropping packets. A channel is lossless, so without
 * drops the pods' TCP would never detect congestion and would fill every buffer.
 */
export class Backlog {
  /** Oldest first. */
  readonly #inFlight = new Set<{ readonly sentAt: number }>()
  #bytes = 0
  /** The shortest round trip seen. Longer ones include queueing delay. */
  #roundTripMs = Infinity

  /** Admits a batch. Returns a callback for its arrival, or undefined if it must be dropped. */
  admit(bytes: number, now: number): ((now: number) => void) | undefined {
    const total = this.#bytes + bytes
    const [oldest] = this.#inFlight
    const isLate = oldest !== undefined && now - oldest.sentAt > this.#roundTripMs + BACKLOG_MS_MAX
    if (total > (isLate ? BACKLOG_BYTES_MIN : BACKLOG_BYTES_MAX)) return undefined
    const entry = { sentAt: now }
    this.#inFlight.add(entry)
    this.#bytes = total
    return (arrivedAt) => {
      this.#inFlight.delete(entry)
      this.#bytes -= bytes
      this.#roundTripMs = Math.min(this.#roundTripMs, arrivedAt - now)
    }
  }
}
