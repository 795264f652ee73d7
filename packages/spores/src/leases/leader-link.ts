import type { Clock, MonotonicMs, NodeId, Random } from '@mycelium/interface'
import type { LeaseClientFrame, LeaseServerFrame } from '@mycelium/lease/core'
import type { LeaseLink, LeaseLinkHandlers } from '@mycelium/lease'
import type { LeaseLoop } from './lease-loopback.ts'
import {
  decodeLeaseMessage,
  encodeLeaseMessage,
  isForLeaseClient,
  type LeaseClientMessage,
  type LeaseServerMessage,
} from './lease-wire.ts'
import type { LeaderSource, LeaseTransport } from '../client/ports.ts'
import { GREETING_LINK, VoterGreetings } from './voter-greetings.ts'

/** The heartbeat interval of a link. A lost frame is noticed after this time. */
export const LEASE_BEAT_MS = 500
/**
 * How long a member may leave hellos unanswered before it counts as deposed or frozen. It spans
 * several heartbeats, because one may be lost.
 */
export const LEASE_LINK_TIMEOUT_MS = 1_600
/** How long a client waits for a member's first response. */
export const LEASE_WELCOME_MS = 300
/**
 * The interval of all hellos while a reliable transport has brought every response. None is lost,
 * so one in each `LEASE_SILENT_MS` is enough.
 */
export const LEASE_RELIABLE_BEAT_MS = 6_000

/**
 * A timer that is later than this shows that the process is overloaded or was paused. Responses may
 * then be waiting unread, and get this time before the leader is judged. Otherwise the link would
 * be set up again and again, which only adds to the load.
 */
const STALL_MS = 100

export interface LeaderLinkDeps {
  readonly clock: Clock
  readonly random: Pick<Random, 'below'>
  readonly transport: LeaseTransport
  readonly leaders: LeaderSource
  readonly loop: LeaseLoop | undefined
  /** If true, hellos are rare while every frame gets a response. */
  readonly isReliable?: boolean | undefined
}

/** One session of the link, starting with its first hello. */
interface LinkSession {
  readonly node: NodeId
  readonly link: number
  beat: number
  /** The number of frames that had been sent before the latest hello. */
  sentBefore: number
  sent: number
  received: number
  helloAt: MonotonicMs
  beatAt: MonotonicMs
  /** When the session expires, unless the node is heard from first. */
  until: MonotonicMs
}

/** The range of link ids. A random one is unlikely to have been used before. */
const LINKS = 2 ** 32

/**
 * A lease client's link to the leader, which grants leases. It is up once a member has sent a
 * welcome. It goes down when that member redirects it or is silent, or a frame is lost, and then
 * reconnects, possibly to another member. It also greets the other voters, so that a new leader
 * welcomes it at once.
 */
export class LeaderLink implements LeaseLink {
  readonly #deps: LeaderLinkDeps
  readonly #handlers: LeaseLinkHandlers
  readonly #ended = new AbortController()
  readonly #endLoop: (() => void) | undefined
  readonly #greetings = new VoterGreetings()
  /** The established session. */
  #session: LinkSession | undefined
  /** A session that awaits its welcome. Until then the established one continues. */
  #next: LinkSession | undefined
  /**
   * The sessions without a timely welcome since the link was last up. Each is tried again under
   * its id, and a late welcome counts. Otherwise a slow leader would never be reached.
   */
  readonly #overdue = new Map<NodeId, LinkSession>()
  #unfollow: (() => void) | undefined
  #cancelTimer: (() => void) | undefined
  /** True while the timer waits for the responses that a stall has held up. */
  #isCatchingUp = false

  constructor(deps: LeaderLinkDeps, handlers: LeaseLinkHandlers) {
    this.#deps = deps
    this.#handlers = handlers
    const { transport, loop } = deps
    const { signal } = this.#ended
    const receive = (from: NodeId, message: Uint8Array): void => this.#receive(from, message)
    transport.addEventListener(
      'message',
      ({ detail: { from, message } }) => receive(from, message),
      { signal },
    )
    transport.addEventListener('peer:down', ({ detail }) => this.#lost(detail.peer), { signal })
    // A voter that has restarted must know this client before the next hello.
    const greet = (): void => this.#session && this.#greetVoters(deps.clock.now())
    if (deps.isReliable) transport.addEventListener('peer:up', greet, { signal })
    this.#endLoop = loop?.listenAsClient((message) => receive(transport.self, message))
  }

  get isUp(): boolean {
    return this.#session !== undefined
  }

  want(): void {
    if (this.#unfollow !== undefined || this.#ended.signal.aborted) return
    const { leaders } = this.#deps
    this.#unfollow = leaders.follow((leader) => this.#turnTo(leader))
    this.#later(() => this.#turnToLeader())
  }

  send(frame: LeaseClientFrame): void {
    const session = this.#session
    if (session === undefined) return
    session.sent++
    if (!this.#transmit(session.node, { type: 'client', link: session.link, frame })) {
      this.#later(() => this.#failed(session))
    }
    if (!this.#deps.isReliable) return
    session.beatAt = Math.min(session.beatAt, this.#deps.clock.now() + LEASE_BEAT_MS)
    this.#arm()
  }

  async close(): Promise<void> {
    this.#ended.abort()
    this.#endLoop?.()
    this.#unfollow?.()
    this.#cancelTimer?.()
    this.#session = undefined
    this.#next = undefined
    await Promise.resolve()
  }

  /** Defers a callback, so that handlers never run inside a call from the client. */
  #later(what: () => void): void {
    queueMicrotask(() => {
      if (!this.#ended.signal.aborted) what()
    })
  }

  // ---- choosing a target

  #turnToLeader(): void {
    const { leader } = this.#deps.leaders
    if (leader !== undefined) this.#turnTo(leader)
  }

  #turnTo(leader: NodeId): void {
    if (this.#ended.signal.aborted) return
    if (leader === this.#session?.node || leader === this.#next?.node) return
    this.#begin(leader)
  }

  #begin(node: NodeId): void {
    const now = this.#deps.clock.now()
    const overdue = this.#overdue.get(node)
    const session: LinkSession = {
      node,
      link: overdue?.link ?? this.#deps.random.below(LINKS),
      beat: overdue?.beat ?? 0,
      sentBefore: 0,
      sent: 0,
      received: 0,
      helloAt: now,
      beatAt: now,
      until: now + LEASE_WELCOME_MS,
    }
    this.#next = session
    this.#hello(session, now)
  }

  #hello(session: LinkSession, now: MonotonicMs): void {
    session.beat++
    session.sentBefore = session.sent
    session.helloAt = now
    session.beatAt = now + LEASE_BEAT_MS
    if (session.until === Infinity) session.until = now + LEASE_LINK_TIMEOUT_MS - LEASE_BEAT_MS
    const isSent = this.#transmit(session.node, {
      type: 'hello',
      link: session.link,
      beat: session.beat,
    })
    if (!isSent) this.#later(() => this.#failed(session))
    if (session === this.#session) this.#greetVoters(now)
    this.#arm()
  }

  /** Greets the voters without a session, because a hello with another link id would end one. */
  #greetVoters(now: MonotonicMs): void {
    const others = (this.#deps.leaders.voters?.() ?? []).filter(
      (node) => node !== this.#session?.node && node !== this.#next?.node,
    )
    this.#greetings.greet(others, now, (node) =>
      this.#transmit(node, { type: 'hello', link: GREETING_LINK, beat: 1 }),
    )
  }

  // ---- incoming messages

  #receive(from: NodeId, bytes: Uint8Array): void {
    if (!isForLeaseClient(bytes)) return
    let message
    try {
      message = decodeLeaseMessage(bytes)
    } catch {
      // Drop the message. The frame counts will reveal the loss.
      return
    }
    switch (message.type) {
      case 'welcome':
        return this.#welcomed(from, message)
      case 'elsewhere':
        return this.#refused(from, message.leader)
      case 'server':
        return this.#frame(from, message.link, message.frame)
      case 'hello':
      case 'client':
        break // these are for this node's server
    }
  }

  #welcomed(from: NodeId, welcome: LeaseServerMessage & { readonly type: 'welcome' }): void {
    if (this.#unfollow === undefined) return
    const now = this.#deps.clock.now()
    const session = this.#session
    const isNewLeader = this.#greetings.welcomed(from)
    const next = this.#next?.node === from ? this.#next : this.#overdue.get(from)
    if (next?.link === welcome.link) {
      this.#next = undefined
      this.#overdue.clear()
      this.#goDown()
      next.until = now + LEASE_LINK_TIMEOUT_MS
      this.#session = next
      this.#arm()
      this.#handlers.onUp()
      this.#greetVoters(now)
      // The search may still presume a leader whose machine is down.
      const { leader } = this.#deps.leaders
      if (leader !== undefined && leader === session?.node && leader !== from) {
        this.#deps.leaders.refused(leader, from)
      }
    } else if (session?.node !== from || session.link !== welcome.link) {
      // The sender has started to grant leases, and knows this node from an earlier hello.
      if (isNewLeader || session === undefined || welcome.link !== GREETING_LINK) this.#turnTo(from)
    } else {
      this.#heard(session, welcome.beat === session.beat && session.sent === session.sentBefore)
      const isLost = welcome.received !== session.sentBefore || welcome.sent !== session.received
      if (welcome.beat === session.beat && isLost) this.#restart(session)
    }
  }

  #frame(from: NodeId, link: number, frame: LeaseServerFrame): void {
    const session = this.#session
    if (session?.node !== from || session.link !== link) return
    session.received++
    this.#heard(session, true)
    this.#handlers.onFrame(frame)
  }

  /** @param isAnswered - false if something was sent to which this cannot be the response */
  #heard(session: LinkSession, isAnswered: boolean): void {
    session.until = this.#deps.clock.now() + LEASE_LINK_TIMEOUT_MS
    if (!this.#deps.isReliable || !isAnswered) return
    session.until = Infinity
    session.beatAt = session.helloAt + LEASE_RELIABLE_BEAT_MS
    this.#arm()
  }

  #refused(from: NodeId, leader: NodeId | undefined): void {
    this.#greetings.refused(from)
    this.#overdue.delete(from)
    const isAsked = from === this.#session?.node || from === this.#next?.node
    if (this.isUp && !isAsked) return // It only responds to a greeting.
    if (this.#next?.node === from) this.#next = undefined
    if (this.#session?.node === from) this.#goDown()
    this.#arm()
    this.#deps.leaders.refused(from, leader)
    if (this.#next === undefined) this.#turnToLeader()
  }

  /** Restarts the session after a lost frame, so that unanswered requests are sent again. */
  #restart(session: LinkSession): void {
    this.#goDown()
    if (this.#next === undefined) this.#begin(session.node)
  }

  #lost(node: NodeId): void {
    this.#greetings.forget(node)
    this.#overdue.delete(node)
    if (this.#next?.node === node) this.#next = undefined
    if (this.#session?.node === node) this.#goDown()
    if (this.#next === undefined) this.#turnToLeader()
  }

  /** Ends a session whose node does not respond. */
  #failed(session: LinkSession): void {
    if (session === this.#next) {
      this.#next = undefined
      if (!this.isUp) this.#overdue.set(session.node, session)
    } else if (session === this.#session) this.#goDown()
    else return
    this.#deps.leaders.failed(session.node)
    if (this.#next === undefined) this.#turnToLeader()
  }

  #goDown(): void {
    if (this.#session === undefined) return
    this.#session = undefined
    this.#handlers.onDown()
  }

  // ---- timers

  #arm(): void {
    if (this.#isCatchingUp) return
    this.#cancelTimer?.()
    const sessions = [this.#session, this.#next].filter((session) => session !== undefined)
    const at = Math.min(...sessions.map(({ beatAt, until }) => Math.min(beatAt, until)))
    this.#cancelTimer =
      at < Infinity ? this.#deps.clock.schedule(at, () => this.#wake(at)) : undefined
  }

  #wake(dueAt: MonotonicMs): void {
    const { clock } = this.#deps
    if (clock.now() - dueAt <= STALL_MS) return this.#tick()
    this.#isCatchingUp = true
    this.#cancelTimer = clock.schedule(clock.now() + STALL_MS, () => this.#tick())
  }

  #tick(): void {
    this.#isCatchingUp = false
    const now = this.#deps.clock.now()
    for (const session of [this.#session, this.#next]) {
      if (session === undefined) continue
      if (now >= session.until) this.#failed(session)
      else if (now >= session.beatAt) this.#hello(session, now)
    }
    this.#arm()
  }

  #transmit(to: NodeId, message: LeaseClientMessage): boolean {
    const { transport, loop } = this.#deps
    const bytes = encodeLeaseMessage(message)
    return to === transport.self ? loop?.toServer(bytes) === true : transport.send(to, bytes)
  }
}
