import type { Connection } from '@libp2p/interface'
import type { Clock, Logger, MonotonicMs, NodeId, Random, UnixMs } from '@mycelium/interface'
import {
  type ConnectionName,
  createLinks,
  type Links,
  type LinksConfig,
  type LinksEffect,
  type LinksInput,
} from './core/links.ts'
import { PeerChecks } from './peer-checks.ts'
import { pingConnection } from './ping.ts'
import type { DuplicatePair } from './duplicate-identity.ts'

export interface ConnectionTableDeps {
  readonly self: NodeId
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly mayConnect: (peer: NodeId) => boolean
}

export interface ConnectionTableConfig extends LinksConfig {
  readonly pingTimeoutMs: number
}

export interface ConnectionTableListener {
  up(peer: NodeId): void
  /** Called when the peer's active connection changes. */
  moved(peer: NodeId): void
  down(peer: NodeId): void
  /** Called when a connected peer reports its wall-clock time. */
  time(peer: NodeId, unixMs: UnixMs, askedAt: MonotonicMs): void
  /**
   * Called when two processes share an identity. The listener must cut the younger's connection.
   */
  twins(pair: DuplicatePair): void
}

/** Tracks libp2p connections and executes the effects of `core/links.ts` on them. */
export class ConnectionTable {
  readonly checks: PeerChecks
  readonly #deps: ConnectionTableDeps
  readonly #config: ConnectionTableConfig
  readonly #links: Links
  readonly #listener: ConnectionTableListener
  readonly #connections = new Map<ConnectionName, Connection>()
  readonly #names = new WeakMap<Connection, ConnectionName>()
  readonly #ofTwins = new WeakSet<Connection>()
  /** The pending effects, in order, including those that a listener caused during another. */
  readonly #effects: LinksEffect[] = []
  #isBusy = false
  #isStopped = false
  #nextName = 1
  #cancelTimer = (): void => {}

  constructor(
    deps: ConnectionTableDeps,
    config: ConnectionTableConfig,
    listener: ConnectionTableListener,
  ) {
    this.#deps = deps
    this.#config = config
    this.#listener = listener
    this.#links = createLinks(deps, config)
    const ping = (connection: Connection) => pingConnection(connection, deps, config.pingTimeoutMs)
    this.checks = new PeerChecks({ clock: deps.clock, ping })
  }

  get peers(): readonly NodeId[] {
    return this.#links.peers
  }

  used(peer: NodeId): Connection | undefined {
    const name = this.#links.used(peer)
    return name === undefined ? undefined : this.#connections.get(name)
  }

  roundTripMs(peer: NodeId): number | undefined {
    return this.#links.roundTripMs(peer)
  }

  /** Returns true if the connection leads to the younger of two duplicates, which is ignored. */
  isOfTwin(connection: Connection): boolean {
    return this.#ofTwins.has(connection)
  }

  /** Adds a connection that the encrypter has authenticated. */
  opened(connection: Connection): void {
    const peer = connection.remotePeer.toString() as NodeId
    if (connection.status !== 'open') return
    // The peer may have been revoked since it passed the gate.
    if (this.#isStopped || !this.#deps.mayConnect(peer)) {
      connection.abort(new Error('not allowed'))
      return
    }
    const name = this.#nextName++
    this.#connections.set(name, connection)
    this.#names.set(connection, name)
    connection.addEventListener('close', () => {
      this.#connections.delete(name)
      this.#step({ type: 'closed', connection: name })
    })
    const isOutbound = connection.direction === 'outbound'
    const isRelayed = !connection.direct
    this.#step({ type: 'opened', peer, connection: name, isOutbound, isRelayed })
  }

  /** Pings the active connection. A failure is left to the heartbeats, which act on it. */
  async measureRoundTripMs(peer: NodeId): Promise<number | undefined> {
    const connection = this.used(peer)
    if (connection === undefined) return undefined
    const pong = pingConnection(connection, this.#deps, this.#config.pingTimeoutMs)
    return (await pong.catch(() => undefined))?.roundTripMs
  }

  /** Notes that the peer has sent something on this connection, which puts off the next ping. */
  heard(connection: Connection): void {
    const name = this.#names.get(connection)
    if (name !== undefined) this.#links.heard(name, this.#deps.clock.now())
  }

  /** Cuts all connections of the peer, at once. */
  drop(peer: NodeId): void {
    this.#step({ type: 'drop', peer })
  }

  /** Closes the peer's active connection gracefully. */
  close(peer: NodeId): void {
    const name = this.#links.used(peer)
    if (name !== undefined) void this.#close(name)
  }

  /** Cuts the tracked connections and ignores new ones. All peers are down when it returns. */
  stop(): void {
    this.#cancelTimer()
    for (const peer of this.peers) this.drop(peer)
    this.#isStopped = true
    this.#cancelTimer()
  }

  /** Takes connections again after {@link stop}. */
  resume(): void {
    this.#isStopped = false
  }

  #step(input: LinksInput): void {
    if (this.#isStopped) return
    this.#effects.push(...this.#links.step(input, this.#deps.clock.now()))
    if (this.#isBusy) return
    this.#isBusy = true
    try {
      for (let effect = this.#effects.shift(); effect; effect = this.#effects.shift()) {
        this.#execute(effect)
      }
    } finally {
      this.#isBusy = false
    }
    this.#arm()
  }

  #execute(effect: LinksEffect): void {
    switch (effect.type) {
      case 'up':
        this.#listener.up(effect.peer)
        break
      case 'use':
        this.#listener.moved(effect.peer)
        break
      case 'down':
        this.#listener.down(effect.peer)
        break
      case 'ping':
        void this.#ping(effect.connection)
        break
      case 'close':
        void this.#close(effect.connection)
        break
      case 'twins':
        this.#twins(effect)
        break
      case 'cut': {
        const connection = this.#connections.get(effect.connection)
        const peer = connection?.remotePeer.toString()
        this.#deps.logger.log('info', 'connection cut', { peer, why: effect.why })
        connection?.abort(new Error(`cut: ${effect.why}`))
        break
      }
    }
  }

  #twins({ older, younger }: Extract<LinksEffect, { type: 'twins' }>): void {
    const kept = this.#connections.get(older.connection)
    const other = this.#connections.get(younger.connection)
    if (kept === undefined || other === undefined) {
      other?.abort(new Error('cut: twin'))
      return
    }
    this.#ofTwins.add(other)
    this.#listener.twins({
      older: { ...older, connection: kept },
      younger: { ...younger, connection: other },
    })
  }

  /** Pings over a connection and feeds the outcome to the core. Never rejects. */
  async #ping(name: ConnectionName): Promise<void> {
    const connection = this.#connections.get(name)
    if (connection === undefined) return
    const { clock } = this.#deps
    const startedAt = clock.now()
    const peer = connection.remotePeer.toString() as NodeId
    try {
      const { unixMs, ...pong } = await pingConnection(
        connection,
        this.#deps,
        this.#config.pingTimeoutMs,
      )
      this.checks.heard(connection)
      this.#step({ type: 'pong', connection: name, ...pong })
      if (unixMs !== undefined && this.used(peer) === connection)
        this.#listener.time(peer, unixMs, startedAt)
    } catch (error) {
      const elapsedMs = clock.now() - startedAt
      this.#deps.logger.log('debug', 'ping failed', { peer, elapsedMs, error: String(error) })
      this.#step({ type: 'silence', connection: name })
    }
  }

  /** Closes a connection gracefully, or aborts it if that fails. Never rejects. */
  async #close(name: ConnectionName): Promise<void> {
    const connection = this.#connections.get(name)
    try {
      await connection?.close()
    } catch (error) {
      connection?.abort(new Error('could not be closed gracefully', { cause: error }))
    }
  }

  #arm(): void {
    this.#cancelTimer()
    if (this.#isStopped) return
    const at = this.#links.nextDeadline()
    if (at === undefined) return
    this.#cancelTimer = this.#deps.clock.schedule(at, () => this.#step({ type: 'tick' }))
  }
}
