import type { BulkStats, BulkPriority, MonotonicMs } from '@mycelium/interface'
import { LinkSender } from './link-sender.ts'
import { LinkSet } from './link-set.ts'
import { SessionEnds } from './session-ends.ts'
import type { SessionConfig, SessionDeps } from './session-config.ts'
import { SessionLanes } from './session-lanes.ts'
import type { SessionLink } from './session-link.ts'
import { type LossReason, SessionPaths } from './session-paths.ts'
import { SessionReports } from './session-reports.ts'
import type {
  DataPiece,
  FailedPath,
  LinkFrame,
  LinkReport,
  OutgoingMessage,
  ReceivedFrame,
  RefusalReason,
  SessionEffect,
  SessionEnd,
  SessionFrame,
  SessionInput,
  SessionLimits,
  SessionState,
} from './session-types.ts'
import { SessionViolation } from './session-violation.ts'

type InputOf<Type> = SessionInput<never> & { readonly type: Type }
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
  readonly #config: SessionConfig
  readonly #lanes: SessionLanes<Message>
  readonly #paths: SessionPaths
  readonly #sender: LinkSender<Message>
  readonly #ends = new SessionEnds()
  #limits: SessionLimits
  #phase: 'opening' | 'live' | 'over' = 'opening'
  #effects: SessionEffect<Message>[] = []
  readonly #links: LinkSet
  #suspendedAt: MonotonicMs | undefined
  readonly #reports: SessionReports<Message>
  /** The final frames to send after the session has ended. */
  #finals: FinalFrame[] = []
  /** See `BulkReceiveOptions`, or 0 for none. The peer is assumed to have the same. */
  acknowledgmentDelayMs = 0

  constructor(deps: SessionDeps, config: SessionConfig) {
    this.#config = config
    this.#limits = config
    this.#lanes = new SessionLanes({ ...config, allocate: deps.allocate })
    this.#paths = new SessionPaths(deps.random, config)
    this.#links = new LinkSet(config, this.#paths)
    this.#sender = new LinkSender({ ...config, lanes: this.#lanes })
    this.#reports = new SessionReports({
      links: this.#links,
      lanes: this.#lanes,
      ends: this.#ends,
      greeting: (link, state) => this.#greeting(link, state),
    })
  }

  /** The negotiated limits, or this end's own before `opened`. */
  get limits(): SessionLimits {
    return this.#limits
  }

  get waitingCount(): number {
    return this.#lanes.waitingCount
  }

  get linkUp(): boolean {
    return this.#phase === 'live' && this.#links.ready.length > 0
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
    this.#connectDue(now)
    return this.#takeEffects()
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
      this.#dropLink(input.link, `the peer broke the protocol: it ${error.message}`, now)
    }
    return this.#takeEffects()
  }

  /** When the next `tick` can change anything. */
  nextDeadline(): MonotonicMs | undefined {
    if (this.#phase === 'over') return undefined
    const lostAt = (this.#suspendedAt ?? Infinity) + this.#config.graceMs
    const at = Math.min(lostAt, this.#links.deadline(this.#phase === 'live', this.#delayMs))
    return at === Infinity ? undefined : at
  }

  /**
   * Returns the next frame for a link that `canTake` one, if any. After `over`, it returns the
   * final frames.
   *
   * The frame refers to the memory of `message`, which must stay valid until the link has written
   * it, even if the message is released first.
   */
  poll(now: MonotonicMs, canTake: (link: number) => boolean): LinkFrame<Message> | undefined {
    if (this.#phase === 'over') return this.#finals.shift()
    const hasRoom = (link: SessionLink): boolean => canTake(link.number) && link.hasRoom
    const next =
      this.#reports.next(now, canTake) ?? this.#sender.next(this.#links.carrying, hasRoom, now)
    if (next !== undefined) this.#reports.sent(next.link)
    return next
  }

  /** With several links, the peer would take a delay for a slow link, and send the data again. */
  get #delayMs(): number {
    return this.#links.ready.length === 1 ? this.acknowledgmentDelayMs : 0
  }

  #takeEffects(): SessionEffect<Message>[] {
    return this.#effects.splice(0)
  }

  #handle(input: SessionInput<Message>, now: MonotonicMs): void {
    if (this.#phase === 'over') {
      if (input.type === 'send') this.#effects.push({ type: 'rejected', message: input.message })
      return
    }
    switch (input.type) {
      case 'send':
        return this.#send(input.message)
      case 'withdraw':
        if (this.#lanes.withdraw(input.message)) {
          this.#effects.push({ type: 'rejected', message: input.message })
          this.#acceptWaiting()
        }
        return
      case 'consumed':
        // Otherwise the credit goes with the next acknowledgment.
        this.#reports.owesState ||= this.#lanes.mayBlockPeer(input.priority)
        return this.#lanes.consumed(input.priority, input.bytes)
      case 'end':
        this.#ends.end()
        return this.#rejectWaiting()
      case 'close':
        this.#ends.close()
        return this.#rejectWaiting()
      case 'abort':
        const frame = { type: 'abort' } as const
        this.#finals = this.#links.ready.map(({ number: link }) => ({ link, frame }))
        return this.#finish({ by: 'abort' })
      case 'path-added':
        this.#paths.add(input.path, input.weight)
        this.#links.pathChanged(input.path)
        return this.#connectDue(now)
      case 'path-removed':
        return this.#paths.remove(input.path)
      case 'connected':
        return this.#connected(input, now)
      case 'attached':
        return this.#attached(input, now)
      case 'disconnected':
        return this.#linkLost(input.link, input, now)
      case 'frame': {
        const link = this.#links.get(input.link)
        if (link !== undefined) this.#frame(link, input.frame, now)
        return
      }
      case 'idle-keep-alive':
        return this.#links.setIdle(input.ms, now)
      case 'tick':
        return this.#tick(now)
    }
  }

  // ---- the user's side

  #send(message: Message): void {
    if (this.#ends.isClosed) {
      this.#effects.push({ type: 'rejected', message })
      return
    }
    this.#lanes.push(message)
    this.#acceptWaiting()
  }

  #acceptWaiting(): void {
    for (const message of this.#lanes.accept()) this.#effects.push({ type: 'accepted', message })
  }

  #rejectWaiting(): void {
    for (const message of this.#lanes.takeWaiting()) {
      this.#effects.push({ type: 'rejected', message })
    }
  }

  #finish(end: SessionEnd): void {
    this.#phase = 'over'
    // A loss during a fully acknowledged close is a clean end: the peer may have got the `close`.
    const isDone = end.by === 'loss' && this.#ends.isClosing && this.#lanes.allAcknowledged
    const how = isDone ? ({ by: 'local' } as const) : end
    this.#effects.push({ type: 'over', end: how, unreleased: this.#lanes.takeAccepted() })
    this.#rejectWaiting()
  }

  // ---- links

  #connectDue(now: MonotonicMs): void {
    for (const { number: link, path } of this.#links.connectDue(now)) {
      this.#effects.push({ type: 'connect', link, path })
    }
  }

  #connected(
    { link: number, rank, isRankShared = false }: InputOf<'connected'>,
    now: MonotonicMs,
  ): void {
    const link = this.#links.get(number)
    if (link === undefined) {
      this.#effects.push({ type: 'disconnect', link: number, why: 'it came too late' })
      return
    }
    link.phase = 'greeting'
    link.rank = rank
    link.isRankShared = isRankShared
    link.owesGreeting = true
    link.heard(now)
  }

  #attached(
    { link: number, path, attempt, rank, state }: InputOf<'attached'>,
    now: MonotonicMs,
  ): void {
    if (!this.#links.isNewest(path, attempt)) {
      const why = 'a newer connection came before it'
      this.#effects.push({ type: 'disconnect', link: number, why })
      return
    }
    const link = this.#links.add(number, path, now)
    link.rank = rank
    link.owesGreeting = true
    this.#linkReady(link, state, now)
    // Drop the old link only now, so that the session is never without one.
    const older = this.#links.ready.filter((other) => other.path === path && other !== link)
    for (const other of older) this.#dropLink(other.number, 'a newer connection came', now)
  }

  /** Marks a link as ready. `state` is what the peer has received so far. */
  #linkReady(link: SessionLink, state: SessionState, now: MonotonicMs): void {
    this.#links.up(link, now)
    this.#reports.repeat()
    if (this.#phase === 'opening') {
      this.#phase = 'live'
      this.#effects.push({ type: 'opened' })
    }
    this.#effects.push({ type: 'link-up', link: link.number, path: link.path })
    if (this.#suspendedAt !== undefined) {
      this.#effects.push({ type: 'resumed', gapMs: now - this.#suspendedAt })
      this.#suspendedAt = undefined
    }
    this.#takeState(state)
  }

  #dropLink(number: number, why: string, now: MonotonicMs): void {
    const link = this.#links.get(number)
    if (link === undefined) return
    this.#effects.push({ type: 'disconnect', link: number, why })
    this.#linkLost(number, { why }, now, link.heardAt)
  }

  #linkLost(number: number, loss: LossReason, now: MonotonicMs, heardAt = now): void {
    const link = this.#links.get(number)
    if (link === undefined) return
    this.#sender.forget(number)
    const { wasUp, isLast } = this.#links.down(link, loss, now)
    if (this.#phase === 'opening') {
      if (this.#links.size === 0) this.#finish({ by: 'loss', why: loss.why })
      return
    }
    if (wasUp) {
      for (const fragment of link.underWay()) this.#lanes.lost(fragment)
      this.#reports.repeat()
      this.#effects.push({ type: 'link-down', link: number, path: link.path, why: loss.why })
    }
    if (wasUp && isLast) {
      this.#suspendedAt = now
      this.#effects.push({ type: 'suspended', since: heardAt })
    }
    const isOver = this.#suspendedAt !== undefined && this.#paths.isPeerGone
    if (isOver) return this.#finish({ by: 'loss', why: 'nobody listens there any more' })
    this.#connectDue(now)
  }

  #tick(now: MonotonicMs): void {
    const { graceMs } = this.#config
    if (this.#suspendedAt !== undefined && now >= this.#suspendedAt + graceMs) {
      for (const { number } of this.#links.all) {
        this.#effects.push({ type: 'disconnect', link: number, why: 'the grace time is over' })
      }
      return this.#finish({ by: 'loss', why: `no link for ${graceMs} ms` })
    }
    for (const link of this.#links.all) {
      if (link.phase === 'ready') this.#watch(link, now)
      else if (this.#config.role === 'opener' && now >= link.readyBy) {
        this.#dropLink(link.number, 'the peer did not answer in time', now)
      }
    }
    if (this.#phase === 'live') this.#connectDue(now)
  }

  #watch(link: SessionLink, now: MonotonicMs): void {
    const hasOther = this.#links.hasOther(link)
    if (now >= (link.stallsAt(hasOther, this.#delayMs) ?? Infinity)) {
      link.restartPing(now)
      if (hasOther) this.#moveAway(link)
      else this.#links.stayAlone(link, now)
    }
    if (now >= (link.acknowledgeAt ?? Infinity)) {
      link.acknowledgeAt = undefined
      link.owesState = true
    }
    if (now >= link.pingAt) {
      link.ask(this.#config, now)
      // A report over another link may have been lost, so every link repeats it periodically.
      if (this.#links.ready.length > 1) link.owesState = link.owesEnd = true
    }
    if (now >= link.silentAt(this.#config)) {
      return this.#dropLink(link.number, 'the peer is silent', now)
    }
    if (now >= (link.failsAt ?? Infinity)) this.#dropLink(link.number, 'the link stalled', now)
  }

  #moveAway(link: SessionLink): void {
    for (const fragment of link.stall()) this.#lanes.lost(fragment)
    this.#reports.repeat()
  }

  // ---- frames in

  #frame(link: SessionLink, frame: ReceivedFrame, now: MonotonicMs): void {
    link.heard(now)
    if (link.phase !== 'ready') return this.#answer(link, frame, now)
    switch (frame.type) {
      case 'data':
        return this.#piece(link, frame, now)
      case 'state':
        for (const fragment of link.arrived(frame.linkBytes, now, this.#delayMs > 0)) {
          this.#lanes.arrived(fragment)
        }
        return this.#takeState(frame.state)
      case 'ping':
        link.pongToken = frame.token
        return
      case 'pong':
        if (frame.token === link.pingToken) link.gauge.roundTrip(now - frame.token, now)
        return
      case 'end':
        this.#ends.peerEnds(frame, this.#lanes.delivered)
        this.#reports.owesState = true
        return this.#checkPeerEnd()
      case 'close':
        this.#finals = [{ link: link.number, frame: { type: 'closed' } }]
        return this.#finish({ by: 'peer' })
      case 'closed':
        this.#ends.checkClosed()
        return this.#finish({ by: 'local' })
      case 'abort':
        return this.#finish({ by: 'peer-abort' })
      case 'welcome':
      case 'refused':
        throw new SessionViolation(`sends ${frame.type} twice`)
    }
  }

  #piece(link: SessionLink, piece: DataPiece, now: MonotonicMs): void {
    this.#ends.checkPiece(piece.priority, piece.sequence)
    link.cursor = this.#lanes.piece(piece, link.cursor)
    const delayMs = this.#lanes.mayBlockPeer(piece.priority) ? 0 : this.#delayMs
    link.received(piece.bytes.byteLength, link.cursor === undefined, now, delayMs)
    if (link.cursor === undefined) this.#deliver(piece.priority)
  }

  #deliver(priority: BulkPriority): void {
    let bytes = this.#lanes.take(priority)
    while (bytes !== undefined) {
      this.#effects.push({ type: 'deliver', priority, bytes })
      bytes = this.#lanes.take(priority)
    }
    this.#checkPeerEnd()
  }

  #checkPeerEnd(): void {
    if (this.#ends.hasPeerJustEnded(this.#lanes.delivered)) {
      this.#effects.push({ type: 'peer-ended' })
    }
  }

  /** Handles the acceptor's response to the hello. */
  #answer(link: SessionLink, frame: ReceivedFrame, now: MonotonicMs): void {
    if (link.phase !== 'greeting' || link.owesGreeting) {
      throw new SessionViolation('speaks before it was greeted')
    }
    if (frame.type === 'refused') return this.#refused(link, frame.reason, now)
    if (frame.type !== 'welcome') throw new SessionViolation(`answers with ${frame.type}`)
    this.#agree(frame)
    this.#linkReady(link, frame.state, now)
  }

  #refused(link: SessionLink, reason: RefusalReason, now: MonotonicMs): void {
    if (this.#links.ready.length > 0) return this.#dropLink(link.number, `refused: ${reason}`, now)
    if (this.#phase === 'opening') return this.#finish({ by: 'refusal', reason })
    // A peer that confirmed a close has forgotten the session: so the close has worked.
    if (this.#ends.isClosing && this.#lanes.allAcknowledged) return this.#finish({ by: 'local' })
    this.#finish({ by: 'loss', why: `the peer refuses to go on (${reason})` })
  }

  #agree({ messageBytesMax, bufferBytesMax }: SessionLimits): void {
    const own = this.#limits
    if (messageBytesMax > own.messageBytesMax || bufferBytesMax > own.bufferBytesMax) {
      throw new SessionViolation('answers with larger limits than it was offered')
    }
    if (this.#phase !== 'opening') return
    this.#limits = { messageBytesMax, bufferBytesMax }
    this.#lanes.narrow(this.#limits)
  }

  #takeState(state: SessionState): void {
    for (const message of this.#lanes.acknowledge(state)) {
      this.#effects.push({ type: 'released', message })
    }
    this.#ends.heard(state)
    this.#acceptWaiting()
  }

  #greeting(link: SessionLink, state: SessionState): SessionFrame {
    const { messageBytesMax, bufferBytesMax } = this.#limits
    const agreed = { state, messageBytesMax, bufferBytesMax }
    if (this.#config.role === 'acceptor') return { type: 'welcome', ...agreed }
    const fresh = this.#phase === 'opening'
    const { path, number: attempt, rank, isRankShared } = link
    return { type: 'hello', path, attempt, fresh, ...(isRankShared && { rank }), ...agreed }
  }
}
