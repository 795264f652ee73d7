/**
 * Chooses the active connection to each peer, detects its failure and measures its round-trip time.
 *
 * When both sides dial at once, there are two connections. Both sides rank them alike (direct
 * before relayed, then the one dialled by the smaller ID, then the newer one) and use the best that
 * has since answered a ping. Only the side with the smaller ID closes the others, after a delay for
 * data in flight. So exactly one connection remains.
 *
 * Two connections may also lead to two processes with the same key, called twins. They count as
 * twins only if each has answered a ping sent after the other's connection opened, which rules out
 * a restart. Nothing waits for this check.
 *
 * The core is pure: {@link Links.step} returns effects, and {@link Links.nextDeadline} says when to
 * call it again.
 */
import type { MonotonicMs, NodeId, Random } from '@mycelium/interface'
import { median } from './median.ts'

/** A connection is pinged within this many heartbeat intervals, whatever else it carries. */
export const INTERVALS_WITHOUT_PING_MAX = 12

export interface LinksConfig {
  readonly heartbeatMs: number
  readonly missesMax: number
  readonly roundTripsMax: number
  /**
   * The delay before an unused connection is closed. If `undefined`, it stays while it responds.
   */
  readonly lingerMs: number | undefined
  readonly connectionsPerPeerMax: number
}

/** Identifies a connection. A later one has a higher number. */
export type ConnectionName = number

/** An incarnation: one run of a node, from start to stop. */
export interface Incarnation {
  /** A random ID, in hex. */
  readonly name: string
  /** The start time, on our clock. */
  readonly startedAt: MonotonicMs
}

/** A connection, and the ID of the incarnation at its other end. */
export interface IncarnationLink {
  readonly connection: ConnectionName
  readonly life: string
}

export type LinksInput =
  | {
      readonly type: 'opened'
      readonly peer: NodeId
      readonly connection: ConnectionName
      readonly isOutbound: boolean
      readonly isRelayed: boolean
    }
  | { readonly type: 'closed'; readonly connection: ConnectionName }
  | {
      readonly type: 'pong'
      readonly connection: ConnectionName
      readonly roundTripMs: number
      /** Absent if the peer does not report it. */
      readonly life?: Incarnation
    }
  /** A ping timed out. */
  | { readonly type: 'silence'; readonly connection: ConnectionName }
  /** Disconnect the peer immediately. */
  | { readonly type: 'drop'; readonly peer: NodeId }
  | { readonly type: 'tick' }

export type LinksEffect =
  /** The peer's first connection has opened and is active. */
  | { readonly type: 'up'; readonly peer: NodeId; readonly connection: ConnectionName }
  /** Another connection becomes the active one. */
  | { readonly type: 'use'; readonly peer: NodeId; readonly connection: ConnectionName }
  | { readonly type: 'down'; readonly peer: NodeId }
  /** Send a ping, then input exactly one `pong` or `silence`. */
  | { readonly type: 'ping'; readonly connection: ConnectionName }
  /** Close the connection gracefully. */
  | { readonly type: 'close'; readonly connection: ConnectionName }
  /** Abort the connection. */
  | { readonly type: 'cut'; readonly connection: ConnectionName; readonly why: CutReason }
  /** Two processes share the peer's key. Notify both, and cut the younger one's connection. */
  | { readonly type: 'twins'; readonly older: IncarnationLink; readonly younger: IncarnationLink }

export type CutReason = 'silent' | 'dropped' | 'too-many'

export interface Links {
  readonly self: NodeId
  /** The connected peers. */
  readonly peers: readonly NodeId[]
  used(peer: NodeId): ConnectionName | undefined
  /** Returns the median of the active connection's recent round-trip times, in milliseconds. */
  roundTripMs(peer: NodeId): number | undefined
  /**
   * Takes data from the peer as a sign of life, which puts off the connection's next ping. It has
   * no effects, and never brings {@link nextDeadline} forward.
   */
  heard(connection: ConnectionName, now: MonotonicMs): void
  step(input: LinksInput, now: MonotonicMs): LinksEffect[]
  nextDeadline(): MonotonicMs | undefined
}

interface Link {
  readonly peer: NodeId
  readonly connection: ConnectionName
  readonly isOutbound: boolean
  readonly isRelayed: boolean
  /** True if it has answered a ping since the peer's newest connection opened. */
  isProved: boolean
  misses: number
  /** The newest connection to any peer when this one's last ping was sent. */
  pingedAfter: ConnectionName
  /** The incarnation that last answered, and the newest connection when that ping was sent. */
  answered?: Incarnation & { readonly after: ConnectionName }
  /** Until when {@link Links.heard} may put off the next ping. */
  deferrableUntil: MonotonicMs
  /** When the next ping is due, or `undefined` while one is in flight. */
  pingAt: MonotonicMs | undefined
  /** When this unused connection will be closed. */
  closeAt: MonotonicMs | undefined
}

interface PeerLinks {
  readonly peer: NodeId
  readonly links: Map<ConnectionName, Link>
  used: Link
  roundTrips: number[]
}

export interface LinksDeps {
  readonly self: NodeId
  readonly random: Random
}

export function createLinks(deps: LinksDeps, config: LinksConfig): Links {
  return new LinksCore(deps, config)
}

class LinksCore implements Links {
  readonly self: NodeId
  readonly #random: Random
  readonly #config: LinksConfig
  readonly #peers = new Map<NodeId, PeerLinks>()
  readonly #links = new Map<ConnectionName, Link>()
  #latest: ConnectionName = 0

  constructor({ self, random }: LinksDeps, config: LinksConfig) {
    this.self = self
    this.#random = random
    this.#config = config
  }

  get peers(): readonly NodeId[] {
    return [...this.#peers.keys()]
  }

  used(peer: NodeId): ConnectionName | undefined {
    return this.#peers.get(peer)?.used.connection
  }

  roundTripMs(peer: NodeId): number | undefined {
    return median(this.#peers.get(peer)?.roundTrips ?? [])
  }

  heard(connection: ConnectionName, now: MonotonicMs): void {
    const link = this.#links.get(connection)
    if (link?.pingAt === undefined || !link.isProved) return
    // Only pings choose between two connections and detect twins.
    if (this.#peers.get(link.peer)?.links.size !== 1) return
    const putOff = Math.min(now + this.#config.heartbeatMs, link.deferrableUntil)
    link.pingAt = Math.max(link.pingAt, putOff)
  }

  step(input: LinksInput, now: MonotonicMs): LinksEffect[] {
    const effects: LinksEffect[] = []
    switch (input.type) {
      case 'opened':
        this.#opened(input, now, effects)
        break
      case 'closed':
        this.#remove(input.connection, effects)
        break
      case 'pong':
        this.#pong(input, now, effects)
        break
      case 'silence':
        this.#silence(input.connection, now, effects)
        break
      case 'drop':
        this.#drop(input.peer, effects)
        break
      case 'tick':
        break
    }
    this.#tick(now, effects)
    return effects
  }

  nextDeadline(): MonotonicMs | undefined {
    let deadline: MonotonicMs | undefined
    for (const { pingAt, closeAt } of this.#links.values()) {
      for (const at of [pingAt, closeAt]) {
        if (at !== undefined && (deadline === undefined || at < deadline)) deadline = at
      }
    }
    return deadline
  }

  #opened(
    { peer, connection, isOutbound, isRelayed }: Extract<LinksInput, { type: 'opened' }>,
    now: MonotonicMs,
    effects: LinksEffect[],
  ): void {
    const entry = this.#peers.get(peer)
    if (entry !== undefined && entry.links.size >= this.#config.connectionsPerPeerMax) {
      effects.push({ type: 'cut', connection, why: 'too-many' })
      return
    }
    const link: Link = {
      ...{ peer, connection, isOutbound, isRelayed },
      ...{ isProved: false, misses: 0, pingedAfter: 0, pingAt: now, closeAt: undefined },
      deferrableUntil: now,
    }
    this.#links.set(connection, link)
    this.#latest = connection
    if (entry === undefined) {
      const links = new Map([[connection, link]])
      this.#peers.set(peer, { peer, links, used: link, roundTrips: [] })
      effects.push({ type: 'up', peer, connection })
      return
    }
    entry.links.set(connection, link)
    // Ping all of them, because the older ones may be left over from before the peer restarted.
    for (const other of entry.links.values()) {
      other.isProved = false
      if (other.pingAt !== undefined) other.pingAt = now
    }
  }

  #remove(connection: ConnectionName, effects: LinksEffect[]): void {
    const link = this.#links.get(connection)
    if (link === undefined) return
    this.#links.delete(connection)
    const entry = this.#peers.get(link.peer)
    if (entry === undefined) return
    entry.links.delete(connection)
    if (entry.used !== link) return
    const best = this.#best(entry, { provedOnly: true }) ?? this.#best(entry, {})
    if (best === undefined) {
      this.#peers.delete(link.peer)
      effects.push({ type: 'down', peer: link.peer })
    } else {
      this.#use(entry, best, effects)
    }
  }

  #pong(
    { connection, roundTripMs, life }: Extract<LinksInput, { type: 'pong' }>,
    now: MonotonicMs,
    effects: LinksEffect[],
  ): void {
    const link = this.#links.get(connection)
    const entry = link && this.#peers.get(link.peer)
    if (link === undefined || entry === undefined) return
    link.isProved = true
    link.misses = 0
    link.pingAt = this.#nextPingAt(now)
    link.deferrableUntil = now + INTERVALS_WITHOUT_PING_MAX * this.#config.heartbeatMs
    if (life !== undefined) {
      link.answered = { ...life, after: link.pingedAfter }
      // This ping was sent before another connection opened, so it cannot detect twins.
      if ([...entry.links.keys()].some((other) => other > link.pingedAfter)) link.pingAt = now
      this.#detectTwins(entry, link, effects)
    }
    const best = this.#best(entry, { provedOnly: true })
    if (best !== undefined && best !== entry.used) this.#use(entry, best, effects)
    if (entry.used === link) {
      entry.roundTrips = [...entry.roundTrips, roundTripMs].slice(-this.#config.roundTripsMax)
    }
    const { lingerMs } = this.#config
    // Only one side closes, or each might close the connection that the other keeps.
    if (lingerMs === undefined || this.self > entry.peer) return
    for (const other of entry.links.values()) {
      if (other !== entry.used) other.closeAt ??= now + lingerMs
    }
  }

  #detectTwins(entry: PeerLinks, { connection, answered }: Link, effects: LinksEffect[]): void {
    for (const { connection: other, answered: theirs } of entry.links.values()) {
      if (answered === undefined || theirs === undefined || answered.name === theirs.name) continue
      if (answered.after < other || theirs.after < connection) continue
      const one = { connection, life: answered.name }
      const two = { connection: other, life: theirs.name }
      const [older, younger] = answered.startedAt < theirs.startedAt ? [one, two] : [two, one]
      effects.push({ type: 'twins', older, younger })
      this.#remove(younger.connection, effects)
      if (younger === one) return
    }
  }

  #silence(connection: ConnectionName, now: MonotonicMs, effects: LinksEffect[]): void {
    const link = this.#links.get(connection)
    const entry = link && this.#peers.get(link.peer)
    if (link === undefined || entry === undefined) return
    link.isProved = false
    link.misses++
    const another = this.#best(entry, { provedOnly: true })
    if (link.misses < this.#config.missesMax && another === undefined) {
      // Retry early, but not at once, because the ping may have failed immediately.
      link.pingAt = now + Math.floor(this.#config.heartbeatMs / 4)
      return
    }
    effects.push({ type: 'cut', connection, why: 'silent' })
    this.#remove(connection, effects)
  }

  #drop(peer: NodeId, effects: LinksEffect[]): void {
    const entry = this.#peers.get(peer)
    if (entry === undefined) return
    this.#peers.delete(peer)
    for (const connection of entry.links.keys()) {
      this.#links.delete(connection)
      effects.push({ type: 'cut', connection, why: 'dropped' })
    }
    effects.push({ type: 'down', peer })
  }

  #tick(now: MonotonicMs, effects: LinksEffect[]): void {
    for (const link of [...this.#links.values()]) {
      const entry = this.#peers.get(link.peer)
      if (entry?.used === link) link.closeAt = undefined
      if (link.closeAt !== undefined && link.closeAt <= now) {
        effects.push({ type: 'close', connection: link.connection })
        this.#remove(link.connection, effects)
      } else if (link.pingAt !== undefined && link.pingAt <= now) {
        link.pingAt = undefined
        link.pingedAfter = this.#latest
        effects.push({ type: 'ping', connection: link.connection })
      }
    }
  }

  #use(entry: PeerLinks, link: Link, effects: LinksEffect[]): void {
    entry.used = link
    entry.roundTrips = []
    effects.push({ type: 'use', peer: entry.peer, connection: link.connection })
  }

  #best(
    entry: PeerLinks,
    { provedOnly = false }: { readonly provedOnly?: boolean },
  ): Link | undefined {
    let best: Link | undefined
    for (const link of entry.links.values()) {
      if (provedOnly && !link.isProved) continue
      if (best === undefined || this.#isBetter(link, best)) best = link
    }
    return best
  }

  /** Ranks two connections. Both sides agree, except on simultaneous ones from the same dialler. */
  #isBetter(a: Link, b: Link): boolean {
    if (a.isRelayed !== b.isRelayed) return b.isRelayed
    const dialledBySmaller = ({ isOutbound, peer }: Link): boolean =>
      isOutbound === this.self < peer
    const [aIsPreferred, bIsPreferred] = [dialledBySmaller(a), dialledBySmaller(b)]
    if (aIsPreferred !== bIsPreferred) return aIsPreferred
    return a.connection > b.connection
  }

  /** Adds jitter of a quarter, so that nodes that started together do not ping together. */
  #nextPingAt(now: MonotonicMs): MonotonicMs {
    const { heartbeatMs } = this.#config
    const quarter = Math.floor(heartbeatMs / 4)
    return now + heartbeatMs - quarter + this.#random.below(2 * quarter + 1)
  }
}
