/**
 * Rate-limits audit entries caused by unauthenticated peers, so that they cannot fill the log or
 * push out entries about members. Each combination of event, reason and address gets one entry at
 * once, and then one per 10 s with a count, until it stops. All addresses together get a burst of
 * {@link RATE_BURST} entries and {@link RATE_REFILL} more per 10 s. The excess is counted
 * by reason in one entry per 10 s. An endless flood writes at most 9 MB a day.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { AUDIT_DETAILS_MAX } from './audit-codec.ts'
import type { AuditEntry } from './audit-entry.ts'

export const RATE_WINDOW_MS = 10_000
/** The maximum number of windows that are open at a time. */
export const RATE_WINDOWS_MAX = 256
export const RATE_BURST = 256
export const RATE_REFILL = 4
const STRANGERS_EVENT = 'strangers'

/** An entry and the number of events that it represents. */
export interface Counted {
  readonly entry: AuditEntry
  readonly count: number
}

interface Window {
  entry: AuditEntry
  endsAt: MonotonicMs
  count: number
}

export class AuditRateLimiter {
  /** The open windows, in the order in which they end. */
  readonly #windows = new Map<string, Window>()
  /** The counts, by reason, of events that have no window of their own. */
  readonly #others = new Map<string, number>()
  #othersEndAt: MonotonicMs | undefined
  #allowed = RATE_BURST
  #refilledAt: MonotonicMs | undefined

  /** Counts an event, and returns the entries to write now. */
  take(entry: AuditEntry, now: MonotonicMs): readonly Counted[] {
    const due = this.due(now)
    const { event, reason, address } = entry
    const key = JSON.stringify([event, reason, address])
    const window = this.#windows.get(key)
    if (window !== undefined) {
      window.count++
      // A merged entry must be true of all its events, so drop the node if it varies.
      if (entry.node !== window.entry.node) window.entry = withoutNode(window.entry)
      return due
    }
    if (this.#windows.size >= RATE_WINDOWS_MAX || !this.#allow(now)) {
      this.#countOther(entry, now)
      return due
    }
    this.#windows.set(key, { entry, endsAt: now + RATE_WINDOW_MS, count: 0 })
    return [...due, { entry, count: 1 }]
  }

  /** Closes the windows that have ended, and returns their entries. */
  due(now: MonotonicMs): readonly Counted[] {
    const due: Counted[] = []
    for (const [key, window] of this.#windows) {
      if (window.endsAt > now) break
      this.#windows.delete(key)
      if (window.count === 0) continue
      const { entry, count } = window
      if (this.#allow(now)) {
        due.push({ entry, count })
        this.#windows.set(key, { entry, endsAt: now + RATE_WINDOW_MS, count: 0 })
      } else {
        this.#countOther(entry, now, count)
      }
    }
    if (this.#othersEndAt !== undefined && this.#othersEndAt <= now)
      due.push(...this.#closeOthers())
    return due
  }

  /** Closes all windows, and returns the counts that are not written yet. */
  drain(): readonly Counted[] {
    const counted = [...this.#windows.values()].filter(({ count }) => count > 0)
    const due = counted.map(({ entry, count }) => ({ entry, count }))
    this.#windows.clear()
    return [...due, ...this.#closeOthers()]
  }

  nextDeadline(): MonotonicMs | undefined {
    const [first] = this.#windows.values()
    const ends = [first?.endsAt, this.#othersEndAt].filter((at) => at !== undefined)
    return ends.length === 0 ? undefined : Math.min(...ends)
  }

  #countOther({ event, reason }: AuditEntry, now: MonotonicMs, count = 1): void {
    const wanted = reason ?? event
    // One detail field is reserved for `other`.
    const hasRoom = this.#others.has(wanted) || this.#others.size < AUDIT_DETAILS_MAX - 1
    const name = hasRoom && /^[A-Za-z0-9_.-]{1,64}$/.test(wanted) ? wanted : 'other'
    this.#others.set(name, (this.#others.get(name) ?? 0) + count)
    this.#othersEndAt ??= now + RATE_WINDOW_MS
  }

  #closeOthers(): readonly Counted[] {
    if (this.#others.size === 0) return []
    const detail = Object.fromEntries(this.#others)
    const count = [...this.#others.values()].reduce((sum, one) => sum + one, 0)
    this.#others.clear()
    this.#othersEndAt = undefined
    return [{ entry: { event: STRANGERS_EVENT, detail }, count }]
  }

  #allow(now: MonotonicMs): boolean {
    this.#refilledAt ??= now
    const windows = Math.floor((now - this.#refilledAt) / RATE_WINDOW_MS)
    if (windows > 0) {
      this.#refilledAt += windows * RATE_WINDOW_MS
      this.#allowed = Math.min(RATE_BURST, this.#allowed + windows * RATE_REFILL)
    }
    if (this.#allowed === 0) return false
    this.#allowed--
    return true
  }
}

function withoutNode({ node: _, ...entry }: AuditEntry): AuditEntry {
  return entry
}
