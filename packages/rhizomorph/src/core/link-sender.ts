import type { MonotonicMs } from '@mycelium/interface'
import { arrivalMs, LinkScheduler, type Strategy } from './link-scheduler.ts'
import type { SessionLanes } from './session-lanes.ts'
import type { SessionLink } from './session-link.ts'
import type { Fragment, LinkFrame, OutgoingMessage } from './session-types.ts'

/**
 * A fragment is also sent over an idle link once it has been in flight for this many times that
 * link's expected delay, and for longer than that link's round-trip time.
 */
const LATE_FACTOR = 2
const LATE_MS_MIN = 10

export interface LinkSenderInit<Message extends OutgoingMessage> {
  readonly strategy: Strategy
  readonly fragmentBytes: number
  readonly lanes: SessionLanes<Message>
}

/** Decides which fragment is sent next, and over which link. */
export class LinkSender<Message extends OutgoingMessage> {
  readonly #lanes: SessionLanes<Message>
  readonly #fragmentBytes: number
  readonly #bulk: LinkScheduler
  readonly #control = new LinkScheduler('latency')

  constructor({ strategy, fragmentBytes, lanes }: LinkSenderInit<Message>) {
    this.#lanes = lanes
    this.#fragmentBytes = fragmentBytes
    this.#bulk = new LinkScheduler(strategy)
  }

  forget(link: number): void {
    this.#bulk.forget(link)
  }

  /** Returns the next fragment and its link, or `undefined` if nothing can be sent now. */
  next(
    ready: readonly SessionLink[],
    hasRoom: (link: SessionLink) => boolean,
    now: MonotonicMs,
  ): LinkFrame<Message> | undefined {
    const free = ready.filter(hasRoom)
    for (const link of free) {
      for (let copy = link.copies.shift(); copy !== undefined; copy = link.copies.shift()) {
        if (this.#lanes.isOpen(copy)) return this.#handOut(link, copy, now)
      }
    }
    if (free.length === 0) return undefined
    const fragment = this.#lanes.next()
    if (fragment === undefined) {
      for (const link of free) link.gauge.idle()
      return this.#rescue(ready, free, now)
    }
    const scheduler = fragment.priority === 'control' ? this.#control : this.#bulk
    const [only, second] = ready
    // With one link, the scheduler has nothing to choose or to record.
    if (only !== undefined && second === undefined) {
      this.#lanes.taken(fragment)
      return this.#handOut(only, fragment, now)
    }
    const moving = ready.filter(({ isStalled }) => !isStalled)
    const load = { bytes: fragment.size, waitingBytes: this.#lanes.unsentBytes }
    const [link, ...others] = scheduler.choose(moving, load, hasRoom)
    if (link === undefined) return undefined
    this.#lanes.taken(fragment)
    for (const other of others) other.copies.push(fragment)
    return this.#handOut(link, fragment, now)
  }

  #handOut(link: SessionLink, fragment: Fragment, now: MonotonicMs): LinkFrame<Message> {
    link.sent(fragment, now)
    const { frame, message } = this.#lanes.frame(fragment)
    return { link: link.number, frame, message }
  }

  /** Resends a fragment that is overdue on a slow link over an idle link. */
  #rescue(
    ready: readonly SessionLink[],
    free: readonly SessionLink[],
    now: MonotonicMs,
  ): LinkFrame<Message> | undefined {
    if (ready.length < 2) return undefined
    for (const link of free) {
      const againMs = LATE_FACTOR * arrivalMs(link, this.#fragmentBytes)
      const patienceMs = Math.max(againMs, link.roundTripMs ?? 0) + LATE_MS_MIN
      for (const other of ready) {
        if (other === link) continue
        const late = other.late(patienceMs, now).find((fragment) => this.#lanes.rescue(fragment))
        if (late === undefined) continue
        this.#lanes.taken(late)
        return this.#handOut(link, late, now)
      }
    }
    return undefined
  }
}
