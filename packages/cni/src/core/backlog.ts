import { BACKLOG_BYTES_MAX, BACKLOG_BYTES_MIN, BACKLOG_MS_MAX } from '../constants.ts'

/**
 * What is under way on a channel. A channel loses nothing, so the TCP of pods would never learn
 * that a link is full, and would fill every buffer: what does not get in here is dropped.
 */
export class Backlog {
  /** Oldest first. */
  readonly #underway = new Set<{ readonly sentAt: number }>()
  #bytes = 0
  /** The shortest: later ones include the queue. */
  #roundTripMs = Infinity

  /** @returns what to call when it has arrived; nothing: drop it */
  admit(bytes: number, now: number): ((now: number) => void) | undefined {
    const total = this.#bytes + bytes
    const [oldest] = this.#underway
    const isLate = oldest !== undefined && now - oldest.sentAt > this.#roundTripMs + BACKLOG_MS_MAX
    if (total > (isLate ? BACKLOG_BYTES_MIN : BACKLOG_BYTES_MAX)) return undefined
    const entry = { sentAt: now }
    this.#underway.add(entry)
    this.#bytes = total
    return (arrivedAt) => {
      this.#underway.delete(entry)
      this.#bytes -= bytes
      this.#roundTripMs = Math.min(this.#roundTripMs, arrivedAt - now)
    }
  }
}
