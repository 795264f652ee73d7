import { EVENTS_PER_HOUR_MAX } from '../constants.ts'
import type { NetworkEvent } from './merge-events.ts'

const HOUR_MS = 3_600_000

/** Limits how many events of each node a full node stores. */
export class EventLimit {
  #hour = 0
  /** How many events each node has sent in that hour. */
  readonly #counts = new Map<string, number>()

  /**
   * Returns the events within the limit, with their real sender as `node`. The first one beyond the
   * limit becomes a notice.
   */
  admit(node: string, events: readonly NetworkEvent[], now: number): NetworkEvent[] {
    const hour = Math.floor(now / HOUR_MS)
    if (hour !== this.#hour) this.#counts.clear()
    this.#hour = hour
    const before = this.#counts.get(node) ?? 0
    this.#counts.set(node, before + events.length)
    return events.flatMap(({ id, at, ...rest }, index): NetworkEvent[] => {
      if (before + index < EVENTS_PER_HOUR_MAX) return [{ id, at, ...rest, node }]
      if (before + index > EVENTS_PER_HOUR_MAX) return []
      const message = `${node} reports too many events. They are dropped for up to an hour.`
      const notice = { type: 'events.dropped', subject: node, message, isTrouble: true }
      return [{ id: `dropped ${at}`, at, node, ...notice }]
    })
  }
}
