import type { BulkStats, MonotonicMs } from '@mycelium/interface'
import { shareOf } from './link-scheduler.ts'
import { PathHistory } from './path-history.ts'
import { SessionLink } from './session-link.ts'
import type { LossReason, SessionPaths } from './session-paths.ts'
import type { FailedPath, LinkReport } from './session-types.ts'

export interface LinkSetInit {
  readonly fragmentBytes: number
  /** The timeout for one connection, including its handshake. */
  readonly connectMs: number
  /** How long a link may be silent before it is dropped. */
  readonly silenceMs: number
  readonly keepAliveMs: number
  readonly role: 'opener' | 'acceptor'
}

/** The links of a session by number, oldest first, both ready and connecting. */
export class LinkSet {
  /** How long the user allows acknowledgments to be delayed. */
  acknowledgmentDelayMs = 0
  readonly #init: LinkSetInit
  readonly #paths: SessionPaths
  readonly #history = new PathHistory()
  readonly #links = new Map<number, SessionLink>()
  #all: readonly SessionLink[] = []
  #ready: readonly SessionLink[] = []
  /** The number of the newest connection that this end requested. */
  #attempt = 0
  /** On the acceptor: the newest attempt number of each path. */
  readonly #attempts = new Map<number, number>()
  #idleMs: number | undefined

  constructor(init: LinkSetInit, paths: SessionPaths) {
    this.#init = init
    this.#paths = paths
  }

  /** The links that can carry messages. */
  get ready(): readonly SessionLink[] {
    return this.#ready
  }

  /** The ready links without those that are only kept as spares. */
  get carrying(): readonly SessionLink[] {
    if (this.#ready.length < 2) return this.#ready
    let lowest = Infinity
    for (const { rank = Infinity, isStalled } of this.#ready) {
      if (!isStalled) lowest = Math.min(lowest, rank)
    }
    return this.#ready.filter(({ rank = 0 }) => rank <= lowest)
  }

  /** The shortest round trip of the ready links, and when anything last arrived on one. */
  get timing(): Pick<BulkStats, 'rttMs' | 'rttLeastMs' | 'heardAt'> {
    const { ready } = this
    if (ready.length === 0) return {}
    let [rttMs, rttLeastMs, heardAt] = [Infinity, Infinity, -Infinity]
    for (const link of ready) {
      rttMs = Math.min(rttMs, link.roundTripMs ?? Infinity)
      rttLeastMs = Math.min(rttLeastMs, link.gauge.roundTripLeastMs ?? Infinity)
      heardAt = Math.max(heardAt, link.heardAt)
    }
    return rttMs === Infinity
      ? { heardAt }
      : { heardAt, rttMs, rttLeastMs: Math.min(rttLeastMs, rttMs) }
  }

  /** With several links, the peer would take a delay for a slow link, and send the data again. */
  get delayMs(): number {
    return this.#ready.length === 1 ? this.acknowledgmentDelayMs : 0
  }

  get all(): readonly SessionLink[] {
    return this.#all
  }

  get size(): number {
    return this.#links.size
  }

  get(number: number): SessionLink | undefined {
    return this.#links.get(number)
  }

  /** Creates links for the paths whose next attempt is due. */
  connectDue(now: MonotonicMs): readonly SessionLink[] {
    return this.#paths.due(this.#busy, now).map((path) => this.add(++this.#attempt, path, now))
  }

  /** Handles a path number that has a new address. Its old links no longer count for the path. */
  pathChanged(path: number): void {
    this.#history.forget(path)
    for (const link of this.#links.values()) if (link.path === path) link.isFormer = true
  }

  /** The links that occupy their paths, so that those paths need no new link. */
  get #busy(): readonly SessionLink[] {
    return this.all.filter(({ isFormer }) => !isFormer)
  }

  add(number: number, path: number, now: MonotonicMs): SessionLink {
    const { fragmentBytes, connectMs } = this.#init
    const weight = this.#paths.weightOf(path)
    const unreliableUntil = this.#history.unreliableUntil(path)
    const init = { number, path, weight, unreliableUntil, fragmentBytes }
    const link = new SessionLink(init, now + connectMs)
    link.setIdle(this.#idleMs, this.#init, now)
    this.#links.set(number, link)
    this.#changed()
    return link
  }

  /**
   * Records an attempt on the acceptor.
   * @returns false if this path already had a newer one
   */
  isNewest(path: number, attempt: number): boolean {
    if (attempt <= (this.#attempts.get(path) ?? 0)) return false
    this.#attempts.set(path, attempt)
    return true
  }

  /** Sets or removes the idle interval. The acceptor waits longer, so that only one end pings. */
  setIdle(idleMs: number | undefined, now: MonotonicMs): void {
    const { role, keepAliveMs } = this.#init
    this.#idleMs = idleMs !== undefined && role === 'acceptor' ? idleMs + keepAliveMs : idleMs
    for (const link of this.#all) link.setIdle(this.#idleMs, this.#init, now)
  }

  /** Marks a link as ready for messages. */
  up(link: SessionLink, now: MonotonicMs): void {
    link.begin(now)
    this.#changed()
  }

  /**
   * Removes a link.
   * @returns whether it was ready, and whether no ready link is left
   */
  down(
    link: SessionLink,
    reason: LossReason,
    now: MonotonicMs,
  ): { readonly wasUp: boolean; readonly isLast: boolean } {
    const { number, path, phase, isFormer, hasWorked } = link
    this.#links.delete(number)
    this.#changed()
    const how = { wasUp: phase === 'ready', isLast: this.#ready.length === 0 }
    if (how.wasUp && !isFormer) this.#history.broke(path, now)
    const isAlone = !this.#ready.some(({ isMoving }) => isMoving)
    this.#paths.down(isFormer ? undefined : path, { ...how, ...reason, hasWorked, isAlone }, now)
    if (how.wasUp && how.isLast) this.#paths.hurry(now)
    return how
  }

  /** Handles a stall of the only link by trying all other paths at once. */
  stayAlone(link: SessionLink, now: MonotonicMs): void {
    link.stayAlone()
    this.#paths.hurry(now)
  }

  #changed(): void {
    this.#all = [...this.#links.values()]
    this.#ready = this.#all.filter(({ phase }) => phase === 'ready')
  }

  /**
   * The link for session-wide reports: the one that most recently received something. An end that
   * sends nothing else is slow to detect that a path has failed silently.
   */
  get speaker(): SessionLink | undefined {
    if (this.#ready.length < 2) return this.#ready[0]
    const moving = this.#ready.filter(({ isStalled }) => !isStalled)
    const links = moving.length > 0 ? moving : this.#ready
    const heardAt = Math.max(...links.map((link) => link.heardAt))
    return links.find((link) => link.heardAt === heardAt)
  }

  /** Returns true if another link could take over from this one. */
  hasOther(link: SessionLink): boolean {
    return this.#ready.some((other) => other !== link && !other.isStalled)
  }

  /** Returns the time of the next timeout, ping or connection attempt. */
  deadline(mayConnect: boolean): MonotonicMs {
    const { role } = this.#init
    let at = mayConnect ? this.#paths.nextAttemptAt(this.#busy) : Infinity
    for (const link of this.#links.values()) {
      if (link.phase === 'ready') {
        const stallsAt = link.stallsAt(this.hasOther(link), this.delayMs)
        const givenUpAt = Math.min(link.silentAt(this.#init), link.failsAt ?? Infinity)
        at = Math.min(at, link.pingAt, givenUpAt, stallsAt ?? Infinity)
        at = Math.min(at, link.acknowledgeAt ?? Infinity)
      } else if (role === 'opener') {
        at = Math.min(at, link.readyBy)
      }
    }
    return at
  }

  /** The paths that have no link because their attempts failed. */
  get failed(): readonly FailedPath[] {
    return this.#paths.failed(this.#ready)
  }

  reports(): LinkReport[] {
    const { carrying } = this
    const total = carrying.reduce((sum, link) => sum + shareOf(link), 0)
    return this.#ready.map((link) => {
      return { ...link.report(), share: carrying.includes(link) ? shareOf(link) / total : 0 }
    })
  }
}
