import type { MonotonicMs } from '@mycelium/interface'
import type { LinkSet } from './link-set.ts'
import type { SessionEnds } from './session-ends.ts'
import type { SessionLanes } from './session-lanes.ts'
import type { SessionLink } from './session-link.ts'
import type { LinkFrame, OutgoingMessage, SessionFrame, SessionState } from './session-types.ts'

export interface SessionReportsDeps<Message extends OutgoingMessage> {
  readonly links: LinkSet
  readonly lanes: SessionLanes<Message>
  readonly ends: SessionEnds
  /** Returns the first frame of a link. */
  greeting(link: SessionLink, state: SessionState): SessionFrame
}

/** Decides which control frame is sent next: a handshake, pong, ping, acknowledgment or end. */
export class SessionReports<Message extends OutgoingMessage> {
  readonly #deps: SessionReportsDeps<Message>
  /** True if an acknowledgment has to be sent, over any link. */
  owesState = false
  /** False while no link can have a pending report, so that `next` can skip the check. */
  mayReport = true

  constructor(deps: SessionReportsDeps<Message>) {
    this.#deps = deps
  }

  /** Repeats the session-wide reports, which may be missing after a link came, went or stalled. */
  repeat(): void {
    this.owesState = true
    for (const link of this.#deps.links.ready) link.owesEnd = true
  }

  /** Returns the next control frame for a link that `canTake` one, if any. */
  next(now: MonotonicMs, canTake: (link: number) => boolean): LinkFrame<Message> | undefined {
    if (!this.mayReport) return undefined
    const { speaker, all } = this.#deps.links
    this.mayReport = false
    for (const link of all) {
      const frame = canTake(link.number) && this.#frameFor(link, link === speaker, now)
      // Later links, and links that are full now, may have a pending report too.
      this.mayReport ||= frame !== undefined
      if (frame) return { link: link.number, frame }
    }
    return undefined
  }

  /** Lets a delayed acknowledgment follow a frame on this link, since the peer is woken anyway. */
  sent(number: number): void {
    const link = this.#deps.links.get(number)
    if (link?.acknowledgeAt !== undefined) link.owesState = this.mayReport = true
  }

  get #state(): SessionState {
    const { control, bulk } = this.#deps.lanes.received
    return { control, bulk, ended: this.#deps.ends.knowsPeerEnd }
  }

  /** @param speaks - whether this link carries the session-wide reports */
  #frameFor(link: SessionLink, speaks: boolean, now: MonotonicMs): SessionFrame | undefined {
    const { lanes, ends } = this.#deps
    if (link.owesGreeting) {
      link.owesGreeting = false
      return this.#deps.greeting(link, this.#state)
    }
    if (link.phase !== 'ready') return undefined
    const ping = link.nextPing(now)
    if (ping !== undefined) return ping
    if (link.owesState || (speaks && this.owesState)) {
      this.owesState &&= !speaks
      if (speaks) lanes.reported()
      return { type: 'state', state: this.#state, linkBytes: link.takeReceived(now) }
    }
    const end = ends.next(lanes.allAcknowledged, { speaks, repeats: link.owesEnd })
    link.owesEnd = false
    return end === 'end' ? { type: end, ...lanes.accepted } : end && { type: end }
  }
}
