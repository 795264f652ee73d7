import type { BulkStats, MonotonicMs } from '@mycelium/interface'
import { LinkSender } from './link-sender.ts'
import { LinkSet } from './link-set.ts'
import { SessionEnds } from './session-ends.ts'
import type { SessionConfig, SessionDeps } from './session-config.ts'
import { SessionLanes } from './session-lanes.ts'
import { SessionLifecycle } from './session-lifecycle.ts'
import { SessionMessages } from './session-messages.ts'
import type { SessionLink } from './session-link.ts'
import { SessionPaths } from './session-paths.ts'
import { SessionReports } from './session-reports.ts'
import type {
  DataPiece,
  FailedPath,
  LinkFrame,
  LinkReport,
  OutgoingMessage,
  ReceivedFrame,
  SessionEffect,
  SessionInput,
  SessionLimits,
} from './session-types.ts'
import { SessionViolation } from './session-violation.ts'

type FinalFrame = Pick<LinkFrame<never>, 'link' | 'frame'>

/**
 * The state machine of one end of a BulkChannel, without I/O. A session uses several links and
 * survives the loss of all of them.
 *
 * Messages are numbered per class and cut into fragments. A fragment may use any link, and is
 * retransmitted if its link breaks or stalls. The receiver reassembles messages and discards
 * duplicates. It reports cumulatively what it has delivered and consumed, and how much arrived over
 * each link. So no message is lost, duplicated or reordered.
 *
 * No link blocks another. A link without progress for 2 x its round-trip time + 50 ms passes its
 * fragments in flight to the others. When there is nothing new to send, overdue fragments are
 * duplicated on another link. Each link's window stays close to its bandwidth-delay product.
 */
export class Session<Message extends OutgoingMessage> {
  readonly #lanes: SessionLanes<Message>
  readonly #paths: SessionPaths
  readonly #links: LinkSet
  readonly #sender: LinkSender<Message>
  readonly #ends = new SessionEnds()
  readonly #reports: SessionReports<Message>
  readonly #messages: SessionMessages<Message>
  readonly #lifecycle: SessionLifecycle<Message>
  /** The effects of the current step, to which the parts add. */
  readonly #effects: SessionEffect<Message>[] = []
  /** The final frames to send after the session has ended. */
  #finals: FinalFrame[] = []

  constructor(deps: SessionDeps, config: SessionConfig) {
    const [ends, effects] = [this.#ends, this.#effects]
    const lanes = (this.#lanes = new SessionLanes({ ...config, allocate: deps.allocate }))
    const paths = (this.#paths = new SessionPaths(deps.random, config))
    const links = (this.#links = new LinkSet(config, paths))
    const sender = (this.#sender = new LinkSender({ ...config, lanes }))
    const messages = (this.#messages = new SessionMessages(lanes, ends, effects))
    const reports = (this.#reports = new SessionReports({
      links,
      lanes,
      ends,
      greeting: (link, state) => this.#lifecycle.greeting(link, state),
    }))
    const parts = { config, paths, links, sender, lanes, reports, messages, effects }
    this.#lifecycle = new SessionLifecycle(parts)
  }

  /** See `BulkReceiveOptions`, or 0 for none. The peer is assumed to have the same. */
  setAcknowledgmentDelay(ms: number): void {
    this.#links.acknowledgmentDelayMs = ms
  }

  /** The negotiated limits, or this end's own before `opened`. */
  get limits(): SessionLimits {
    return this.#lifecycle.limits
  }

  get waitingCount(): number {
    return this.#lanes.waitingCount
  }

  get linkUp(): boolean {
    return this.#lifecycle.phase === 'live' && this.#links.ready.length > 0
  }

  /** The counts of accepted and acknowledged messages, per class. */
  get progress(): SessionLanes<Message>['progress'] {
    return this.#lanes.progress
  }

  /** A sender may read this for each message, and spreading objects would take most of its time. */
  get counts(): BulkStats {
    const linksUp = this.linkUp ? this.#links.ready.length : 0
    return Object.assign(this.#lanes.counts, this.#links.timing, { linksUp })
  }

  /** Returns the statistics of every ready link, oldest first. */
  links(): LinkReport[] {
    return this.#links.reports()
  }

  /** The opener's paths whose attempts have failed. */
  get failedPaths(): readonly FailedPath[] {
    return this.#links.failed
  }

  /**
   * Makes an opener request one connection per path. An acceptor starts with `attached` instead.
   */
  start(
    now: MonotonicMs,
    paths: readonly { readonly weight?: number | undefined }[] = [],
  ): SessionEffect<Message>[] {
    paths.forEach(({ weight }, path) => this.#paths.add(path, weight))
    this.#lifecycle.connectDue(now)
    return this.#effects.splice(0)
  }

  /**
   * Advances the session by one input.
   *
   * @param now - not less than in any call before
   * @returns effects in the order in which they must be carried out
   */
  step(input: SessionInput<Message>, now: MonotonicMs): SessionEffect<Message>[] {
    this.#reports.mayReport = true
    try {
      this.#handle(input, now)
    } catch (error) {
      if (!(error instanceof SessionViolation) || !('link' in input)) throw error
      this.#lifecycle.dropLink(input.link, `the peer broke the protocol: it ${error.message}`, now)
    }
    return this.#effects.splice(0)
  }

  /** When the next `tick` can change anything. */
  nextDeadline(): MonotonicMs | undefined {
    return this.#lifecycle.nextDeadline()
  }

  /**
   * Returns the next frame for a link that `canTake` one, if any. After `over`, it returns the
   * final frames.
   *
   * The frame refers to the memory of `message`, which must stay valid until the link has written
   * it, even if the message is released first.
   */
  poll(now: MonotonicMs, canTake: (link: number) => boolean): LinkFrame<Message> | undefined {
    if (this.#lifecycle.phase === 'over') return this.#finals.shift()
    const hasRoom = (link: SessionLink): boolean => canTake(link.number) && link.hasRoom
    const next =
      this.#reports.next(now, canTake) ?? this.#sender.next(this.#links.carrying, hasRoom, now)
    if (next !== undefined) this.#reports.sent(next.link)
    return next
  }

  #handle(input: SessionInput<Message>, now: MonotonicMs): void {
    if (this.#lifecycle.phase === 'over') {
      if (input.type === 'send') this.#messages.reject(input.message)
      return
    }
    switch (input.type) {
      case 'send':
        return this.#messages.send(input.message)
      case 'withdraw':
        return this.#messages.withdraw(input.message)
      case 'consumed':
        // Otherwise the credit goes with the next acknowledgment.
        this.#reports.owesState ||= this.#lanes.mayBlockPeer(input.priority)
        return this.#lanes.consumed(input.priority, input.bytes)
      case 'end':
        this.#ends.end()
        return this.#messages.rejectWaiting()
      case 'close':
        this.#ends.close()
        return this.#messages.rejectWaiting()
      case 'abort':
        const frame = { type: 'abort' } as const
        this.#finals = this.#links.ready.map(({ number: link }) => ({ link, frame }))
        return this.#lifecycle.finish({ by: 'abort' })
      case 'path-added':
        this.#paths.add(input.path, input.weight)
        this.#links.pathChanged(input.path)
        return this.#lifecycle.connectDue(now)
      case 'path-removed':
        return this.#paths.remove(input.path)
      case 'connected':
        return this.#lifecycle.connected(input, now)
      case 'attached':
        return this.#lifecycle.attached(input, now)
      case 'disconnected':
        return this.#lifecycle.linkLost(input.link, input, now)
      case 'frame': {
        const link = this.#links.get(input.link)
        if (link !== undefined) this.#frame(link, input.frame, now)
        return
      }
      case 'idle-keep-alive':
        return this.#links.setIdle(input.ms, now)
      case 'tick':
        return this.#lifecycle.tick(now)
    }
  }

  #frame(link: SessionLink, frame: ReceivedFrame, now: MonotonicMs): void {
    link.heard(now)
    if (link.phase !== 'ready') return this.#lifecycle.greeted(link, frame, now)
    switch (frame.type) {
      case 'data':
        return this.#piece(link, frame, now)
      case 'state':
        for (const fragment of link.arrived(frame.linkBytes, now, this.#links.delayMs > 0)) {
          this.#lanes.arrived(fragment)
        }
        return this.#messages.acknowledge(frame.state)
      case 'ping':
        link.pongToken = frame.token
        return
      case 'pong':
        if (frame.token === link.pingToken) link.gauge.roundTrip(now - frame.token, now)
        return
      case 'end':
        this.#ends.peerEnds(frame, this.#lanes.delivered)
        this.#reports.owesState = true
        return this.#messages.checkPeerEnd()
      case 'close':
        this.#finals = [{ link: link.number, frame: { type: 'closed' } }]
        return this.#lifecycle.finish({ by: 'peer' })
      case 'closed':
        this.#ends.checkClosed()
        return this.#lifecycle.finish({ by: 'local' })
      case 'abort':
        return this.#lifecycle.finish({ by: 'peer-abort' })
      case 'welcome':
      case 'refused':
        throw new SessionViolation(`sends ${frame.type} twice`)
    }
  }

  #piece(link: SessionLink, piece: DataPiece, now: MonotonicMs): void {
    this.#ends.checkPiece(piece.priority, piece.sequence)
    link.cursor = this.#lanes.piece(piece, link.cursor)
    const delayMs = this.#lanes.mayBlockPeer(piece.priority) ? 0 : this.#links.delayMs
    link.received(piece.bytes.byteLength, link.cursor === undefined, now, delayMs)
    if (link.cursor === undefined) this.#messages.deliver(piece.priority)
  }
}
