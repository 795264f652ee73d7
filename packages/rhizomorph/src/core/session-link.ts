import type { MonotonicMs } from '@mycelium/interface'
import type { Cursor } from './incoming-lane.ts'
import { LinkGauge, type Sent } from './link-gauge.ts'
import type { Choosable } from './link-scheduler.ts'
import { ACKNOWLEDGMENT_DELAY_MS } from './session-constants.ts'
import type { Fragment, LinkReport, SessionFrame } from './session-types.ts'
import { SessionViolation } from './session-violation.ts'

/** The round-trip time assumed for stall detection before the first sample. */
const ROUND_TRIP_UNKNOWN_MS = 500
/** A link stalls after two round trips plus this time without progress, per the specification. */
const STALL_MS = 50
/** A stalled, silent link is dropped after this many stall timeouts, and the minimum below. */
const STALLS_MAX = 3
const STALLED_MS_MIN = 500
/** A link is degraded if its round-trip time exceeds its minimum by this much. */
const LATENCY_RISE_MS_MAX = 100
/** A link is degraded if more than this fraction of its fragments is retransmitted. */
const LOSS_MAX = 0.01
/** The data allowed in flight beyond the bandwidth-delay product, in milliseconds of sending. */
const AHEAD_MS = 20
/** The minimum window of a link, in fragments, so that some are sent while others arrive. */
const FLIGHT_FRAGMENTS_MIN = 4
/** The minimum interval between progress reports about a partly received fragment. */
const REPORT_MS_MIN = 10

interface Flight {
  readonly fragment: Fragment
  readonly sent: Sent
}

/** The timeouts for a silent link. */
interface Patience {
  readonly silenceMs: number
  readonly keepAliveMs: number
}

export interface SessionLinkInit {
  readonly number: number
  readonly path: number
  readonly weight: number | undefined
  /** The link is degraded until this time, because earlier links on its path broke. */
  readonly unreliableUntil: MonotonicMs
  readonly fragmentBytes: number
}

/** One connection of a session: its fragments in flight, pending reports and measurements. */
export class SessionLink implements Choosable {
  readonly number: number
  readonly path: number
  readonly weight: number | undefined
  readonly gauge: LinkGauge = new LinkGauge()
  readonly #fragmentBytes: number
  readonly #unreliableUntil: MonotonicMs
  /** `wanted`: connecting. `greeting`: connected, awaiting the handshake. `ready`: usable. */
  phase: 'wanted' | 'greeting' | 'ready' = 'wanted'
  /** The deadline for becoming `ready`. */
  readyBy: MonotonicMs
  #heardAt: MonotonicMs = 0
  #pingAt: MonotonicMs = 0
  /** If set, the link sends no ping until it has been silent for this long. */
  #idleMs: number | undefined
  /** The message bytes in both directions at the last ping. */
  #bytesAtPing = 0
  /** After a long idle interval, silence counts from this time instead of the last frame. */
  #expectedAt: MonotonicMs | undefined
  /** When the first ping since the last received frame was issued. */
  #askedAt: MonotonicMs | undefined
  /** True if its path has a new address. The link continues, and the path may get another. */
  isFormer = false
  /**
   * A link carries messages only while no link of a lower rank makes progress. One without a rank,
   * such as a relayed one, always carries them and displaces no other.
   */
  rank: number | undefined
  /** True if the hello includes the rank. */
  isRankShared = false
  owesGreeting = false
  owesState = false
  /** When a delayed acknowledgment is sent, unless another frame takes it along earlier. */
  acknowledgeAt: MonotonicMs | undefined
  owesPing = false
  /** True if an `end` or `close` frame may have been lost and must be repeated. */
  owesEnd = false
  pingToken = 0
  pongToken: number | undefined
  /** The position in the fragment being received. */
  cursor: Cursor | undefined
  /** The message bytes received over this link. */
  #receivedBytes = 0
  #reportedBytes = 0
  #reportedAt: MonotonicMs = -Infinity
  /** Duplicates of fragments to send over this link as well. */
  readonly copies: Fragment[] = []
  /** The fragments in flight, in sending order, which is also their arrival order. */
  readonly #flight: Flight[] = []
  /** How many of the first fragments in flight were moved to other links after a stall. */
  #movedCount = 0
  /** The message bytes handed to this link, and those that the peer has acknowledged. */
  #sentBytes = 0
  #arrivedBytes = 0
  /** The acknowledged bytes that belong to complete fragments. */
  #arrivedWholeBytes = 0
  /** When the link last made progress, or when sending resumed after it was idle. */
  #movedAt: MonotonicMs = 0
  #isStalled = false
  /** True if the link has stalled and no other link can take over. */
  #isStalledAlone = false
  #stalls = 0

  constructor(init: SessionLinkInit, readyBy: MonotonicMs) {
    this.number = init.number
    this.path = init.path
    this.weight = init.weight
    this.#fragmentBytes = init.fragmentBytes
    this.#unreliableUntil = init.unreliableUntil
    this.readyBy = readyBy
  }

  get flightBytes(): number {
    return this.#sentBytes - this.#arrivedBytes
  }

  get flightCount(): number {
    return this.#flight.length
  }

  get bandwidth(): number | undefined {
    return this.gauge.bandwidth
  }

  get roundTripMs(): number | undefined {
    return this.gauge.roundTripMs
  }

  get roundTripLeastMs(): number | undefined {
    return this.gauge.roundTripLeastMs
  }

  get loss(): number {
    return this.gauge.loss
  }

  get heardAt(): MonotonicMs {
    return this.#heardAt
  }

  /** Records that a frame of any type was received. */
  heard(now: MonotonicMs): void {
    this.#heardAt = now
    this.#askedAt = undefined
    this.#expectedAt = undefined
  }

  /** When the next ping is due. A link with trouble or with load is never idle. */
  get pingAt(): MonotonicMs {
    const isUnsure = this.#askedAt !== undefined || this.roundTripMs === undefined
    const hasLoad = this.#sentBytes + this.#receivedBytes - this.#bytesAtPing >= this.#fragmentBytes
    if (this.#idleMs === undefined || isUnsure || hasLoad || !this.isMoving) return this.#pingAt
    return Math.max(this.#pingAt, this.#heardAt + this.#idleMs)
  }

  /** Sets or removes the idle interval. */
  setIdle(idleMs: number | undefined, patience: Patience, now: MonotonicMs): void {
    if (idleMs === this.#idleMs) return
    if (this.#idleMs !== undefined && this.#askedAt === undefined) {
      this.#expect(patience, now)
      // The interval often returns at once, and then no ping was needed.
      this.#pingAt = Math.min(this.pingAt, now + patience.keepAliveMs)
    }
    this.#idleMs = idleMs
    if (idleMs !== undefined && this.#askedAt === undefined) this.#expectedAt = undefined
  }

  /** Schedules a ping now, and restarts the time that the peer has to answer. */
  restartPing(now: MonotonicMs): void {
    this.#pingAt = now
    this.#askedAt = undefined
  }

  /** Queues a ping, and schedules the next one after `keepAliveMs`. */
  ask(patience: Patience, now: MonotonicMs): void {
    this.#expect(patience, now)
    this.#pingAt = now + patience.keepAliveMs
    this.#bytesAtPing = this.#sentBytes + this.#receivedBytes
    this.owesPing = true
    this.#askedAt ??= now
  }

  /** Gives the peer as long to answer as if the link had been pinged all along. */
  #expect({ keepAliveMs, silenceMs }: Patience, now: MonotonicMs): void {
    if ((this.#idleMs ?? 0) >= silenceMs) this.#expectedAt ??= now - keepAliveMs
  }

  /** True if message data has crossed this link in either direction. */
  get hasWorked(): boolean {
    return this.#arrivedBytes > 0 || this.#receivedBytes > 0
  }

  get isStalled(): boolean {
    return this.#isStalled
  }

  /** True if the link is ready and not stalled. */
  get isMoving(): boolean {
    return this.phase === 'ready' && !this.#isStalled && !this.#isStalledAlone
  }

  get isDegraded(): boolean {
    const { roundTripMs, roundTripLeastMs, loss } = this.gauge
    const isUnreliable = this.#heardAt < this.#unreliableUntil
    if (isUnreliable || this.#isStalled || loss > LOSS_MAX) return true
    if (roundTripMs === undefined || roundTripLeastMs === undefined) return false
    return roundTripMs > roundTripLeastMs + LATENCY_RISE_MS_MAX
  }

  /**
   * True if another fragment may be sent. The window is about twice the bandwidth-delay product, so
   * that no fragment waits long in this link's queue while other links are free.
   */
  get hasRoom(): boolean {
    if (this.phase !== 'ready' || this.#isStalled) return false
    const { bandwidth, roundTripLeastMs } = this.gauge
    const least = FLIGHT_FRAGMENTS_MIN * this.#fragmentBytes
    if (bandwidth === undefined || roundTripLeastMs === undefined) return this.flightBytes < least
    const pathMs = Math.max(2 * roundTripLeastMs, roundTripLeastMs + AHEAD_MS)
    const share = this.isDegraded ? 2 : 1
    return this.flightBytes < least + (bandwidth * pathMs) / share
  }

  /** Marks the link as ready for messages. */
  begin(now: MonotonicMs): void {
    this.phase = 'ready'
    this.heard(now)
    this.#pingAt = now
    this.owesState = true
  }

  report(): Omit<LinkReport, 'share'> {
    return {
      link: this.number,
      path: this.path,
      health: this.isDegraded ? 'degraded' : 'healthy',
      sentBytes: this.#sentBytes,
      receivedBytes: this.#receivedBytes,
      flightBytes: this.flightBytes,
      bandwidth: this.bandwidth,
      roundTripMs: this.roundTripMs,
      loss: this.loss,
      stalls: this.#stalls,
    }
  }

  sent(fragment: Fragment, now: MonotonicMs): void {
    if (this.#flight.length === 0) this.#movedAt = now
    this.#flight.push({ fragment, sent: this.gauge.sent(fragment.size, now) })
    this.#sentBytes += fragment.size
  }

  /** Returns the pending pong or ping, if any. */
  nextPing(now: MonotonicMs): SessionFrame | undefined {
    const token = this.pongToken
    if (token !== undefined) {
      this.pongToken = undefined
      return { type: 'pong', token }
    }
    if (!this.owesPing) return undefined
    this.owesPing = false
    this.pingToken = now
    return { type: 'ping', token: now }
  }

  /**
   * Records a received piece.
   * @param isWhole - true if it completes a fragment
   * @param delayMs - how long the acknowledgment of less than a fragment of data may wait
   */
  received(bytes: number, isWhole: boolean, now: MonotonicMs, delayMs = 0): void {
    this.#receivedBytes += bytes
    if (delayMs > 0 && this.#receivedBytes - this.#reportedBytes < this.#fragmentBytes) {
      this.acknowledgeAt ??= now + delayMs
    } else if (isWhole || now >= this.#reportedAt + REPORT_MS_MIN) this.owesState = true
  }

  /** Returns the received byte count for a report, and marks it as reported. */
  takeReceived(now: MonotonicMs): number {
    this.owesState = false
    this.acknowledgeAt = undefined
    this.#reportedBytes = this.#receivedBytes
    this.#reportedAt = now
    return this.#receivedBytes
  }

  /**
   * Applies the peer's count of the message bytes that it has received over this link.
   *
   * @param mayBeDelayed - true if the peer may have delayed the report for small fragments
   * @returns the newly completed fragments
   * @throws {SessionViolation} the count decreased or exceeds what was sent
   */
  arrived(bytes: number, now: MonotonicMs, mayBeDelayed = false): readonly Fragment[] {
    if (bytes < this.#arrivedBytes || bytes > this.#sentBytes) {
      throw new SessionViolation(`has got ${bytes} of ${this.#sentBytes} bytes`)
    }
    if (bytes === this.#arrivedBytes) return []
    this.#arrivedBytes = bytes
    this.#movedAt = now
    this.#isStalled = false
    this.#isStalledAlone = false
    let count = 0
    for (const { fragment, sent } of this.#flight) {
      if (this.#arrivedWholeBytes + fragment.size > bytes) break
      this.#arrivedWholeBytes += fragment.size
      this.gauge.arrived(sent, now, mayBeDelayed && fragment.size < this.#fragmentBytes)
      count++
    }
    this.#movedCount = Math.max(0, this.#movedCount - count)
    return this.#flight.splice(0, count).map(({ fragment }) => fragment)
  }

  /** Returns the unacknowledged fragments that were not moved to other links. */
  underWay(): readonly Fragment[] {
    return this.#flight.slice(this.#movedCount).map(({ fragment }) => fragment)
  }

  /**
   * Returns when the link will count as stalled, or `undefined` if it is idle or has stalled.
   *
   * @param hasOther - whether another link could take over
   * @param delayMs - how long the peer may delay an acknowledgment
   */
  stallsAt(hasOther: boolean, delayMs = 0): MonotonicMs | undefined {
    if (this.#flight.length === 0 || this.#isStalled) return undefined
    if (this.#isStalledAlone && !hasOther) return undefined
    // The patience includes the default delay.
    return this.#movedAt + this.#patienceMs + Math.max(0, delayMs - ACKNOWLEDGMENT_DELAY_MS)
  }

  /** When a stalled link will be dropped, unless it receives something first. */
  get failsAt(): MonotonicMs | undefined {
    if (!this.#isStalled) return undefined
    const patienceMs = Math.max(STALLED_MS_MIN, STALLS_MAX * this.#patienceMs)
    const at = Math.max(this.#movedAt, this.#heardAt) + patienceMs
    return Math.max(at, this.#answersBy(this.#patienceMs))
  }

  /** Returns when the link will be dropped for silence. */
  silentAt({ silenceMs, keepAliveMs }: Patience): MonotonicMs {
    if (this.#idleMs !== undefined && this.#askedAt === undefined) return Infinity
    const since = Math.max(this.#heardAt, this.#expectedAt ?? -Infinity)
    return Math.max(since + silenceMs, this.#answersBy(keepAliveMs))
  }

  /** Returns the ping deadline. A peer is silent only if it was pinged and had time to answer. */
  #answersBy(patienceMs: number): MonotonicMs {
    return this.#askedAt === undefined ? -Infinity : this.#askedAt + patienceMs
  }

  /** Records that the link has stalled and no other can take over. */
  stayAlone(): void {
    this.#isStalledAlone = true
  }

  /**
   * Marks the link as stalled.
   * @returns the fragments to resend over other links
   */
  stall(): readonly Fragment[] {
    this.#isStalled = true
    this.#stalls++
    const moved = this.underWay()
    this.#movedCount = this.#flight.length
    for (const _ of moved) this.gauge.lost()
    return moved
  }

  /** Returns the fragments in flight for longer than `patienceMs`, oldest first. */
  late(patienceMs: number, now: MonotonicMs): readonly Fragment[] {
    const behind = this.#flight.findIndex(({ sent }) => sent.sentAt + patienceMs > now)
    const end = behind < 0 ? this.#flight.length : behind
    return this.#flight.slice(this.#movedCount, end).map(({ fragment }) => fragment)
  }

  get #patienceMs(): number {
    return 2 * (this.gauge.roundTripMs ?? ROUND_TRIP_UNKNOWN_MS) + STALL_MS
  }
}
