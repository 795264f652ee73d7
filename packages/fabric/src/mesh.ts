import type { Connection, IdentifyResult, PeerInfo, Stream } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { checkType } from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import type { AbortOptions, Defaulted, Logger, NodeId } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import { dialableAddresses, reachableAddresses } from './addresses.ts'
import { checkAddresses, type KnownPeer, type MeshConfig, validAddresses } from './config.ts'
import { ConnectionTable } from './connection-table.ts'
import {
  DIAL_TIMEOUT_MS,
  DROPPED_MAX,
  IDLE_LINK_MS,
  IDLE_POLL_INTERVAL_MS,
  INCARNATION_BYTES,
  SERVICE_STREAMS_MAX,
  STREAMS_INBOUND_MAX,
  TLS_PROTOCOL,
  TRANSPORTS_MAX,
} from './constants.ts'
import { LinkDemand, type LinkLimit } from './core/link-demand.ts'
import type { Incarnation } from './core/links.ts'
import { Deadline } from './deadline.ts'
import { Dialler } from './dialler.ts'
import { mayClose } from './idle-links.ts'
import { handleProven, type MeshHost } from './mesh-host.ts'
import { type PeerClock, PeerClocks } from './peer-clocks.ts'
import { heartbeatHandlers } from './ping.ts'
import { RelayFallback } from './relay-fallback.ts'
import { resolveTransport, type TransportInit } from './transport-config.ts'
import { type FabricTransport, ProtocolTransport } from './transport.ts'
import { type DuplicatePair, DuplicateIdentities, type TwinsFound } from './duplicate-identity.ts'
import type { FabricDeps, FabricEvents, FabricService, PeerView } from './types.ts'

const SILENT: Logger = { log: () => {} }

function multiaddrsOf(peer: NodeId, addresses: readonly string[]): Multiaddr[] {
  return dialableAddresses(peer, addresses).map((address) => multiaddr(address))
}

/** The part of a fabric that manages peers and transports, whoever owns the libp2p host. */
export abstract class Mesh extends TypedTarget<FabricEvents> implements FabricService {
  readonly nodeId: NodeId
  protected readonly deps: Required<FabricDeps>
  readonly #config: MeshConfig
  readonly #table: ConnectionTable
  readonly #dialler: Dialler
  readonly #fallback: RelayFallback
  readonly #life: Incarnation
  readonly #twins: DuplicateIdentities
  readonly #clocks: PeerClocks
  readonly #transports = new Map<string, ProtocolTransport>()
  readonly #dropped = new Set<NodeId>()
  readonly #demand = new LinkDemand(IDLE_LINK_MS)
  #cancelIdlePoll: (() => void) | undefined
  #isRunning = false
  #host: MeshHost | undefined

  constructor(deps: Defaulted<FabricDeps>, config: MeshConfig) {
    super()
    const { clock, random, logger = SILENT } = withClockAndRandom(deps)
    this.nodeId = peerIdFromPrivateKey(config.privateKey).toString() as NodeId
    this.deps = { clock, random, logger }
    this.#config = config
    const life = Buffer.from(random.bytes(INCARNATION_BYTES)).toString('hex')
    this.#life = { name: life, startedAt: clock.now() }
    const found = (twins: TwinsFound): void => this.#found(twins)
    this.#twins = new DuplicateIdentities({
      clock,
      self: this.nodeId,
      privateKey: config.privateKey,
      life,
      found,
    })
    this.#clocks = new PeerClocks(clock)
    const mayConnect = (peer: NodeId): boolean => this.mayConnect(peer)
    this.#table = new ConnectionTable(
      { ...this.deps, self: this.nodeId, mayConnect },
      config.links,
      {
        up: (peer) => this.#up(peer),
        moved: (peer) => {
          this.#noteRelayed(peer)
          for (const transport of this.#transports.values()) transport.moved(peer)
        },
        down: (peer) => this.#down(peer),
        time: (...told) => this.#clocks.told(...told),
        twins: (pair) => void this.#part(pair),
      },
    )
    this.#dialler = new Dialler(
      {
        ...this.deps,
        dial: (...dial) => this.#dial(...dial),
        isWanted: (peer) => this.#demand.isWanted(peer),
      },
      config.reconnect,
    )
    this.#fallback = new RelayFallback({
      ...this.deps,
      addressesOf: (peer) => this.known.find((one) => one.peer === peer)?.addresses ?? [],
      dialDirect: async (peer, addresses, signal) =>
        await this.#host?.dial(peer, multiaddrsOf(peer, addresses), signal),
      dialRelayed: (...dial) => this.#dialRelayed(...dial),
    })
    for (const { peer, addresses } of config.peers) this.learn(peer, addresses)
  }

  get addresses(): readonly string[] {
    return this.#host?.addresses().map(String) ?? []
  }

  get known(): readonly KnownPeer[] {
    return this.#dialler.known
  }

  get peers(): readonly PeerView[] {
    return this.#table.peers.flatMap((peer) => {
      const connection = this.#table.used(peer)
      if (connection === undefined) return []
      const roundTripMs = this.#table.roundTripMs(peer)
      const isOutbound = connection.direction === 'outbound'
      const isRelayed = !connection.direct
      const address = connection.remoteAddr.toString()
      return {
        peer,
        address,
        isOutbound,
        isRelayed,
        ...(roundTripMs !== undefined && { roundTripMs }),
        ...(this.#table.checks.isSilent(connection) && { isSilent: true }),
      }
    })
  }

  get onDemand(): readonly KnownPeer[] {
    return this.#demand.isLimited ? this.known.filter(({ peer }) => this.#isOnDemand(peer)) : []
  }

  get clocks(): readonly PeerClock[] {
    return this.#clocks.all
  }

  /** Starts tracking the host's connections and handling streams. Later calls do nothing. */
  protected async attach(host: MeshHost): Promise<void> {
    if (this.#host !== undefined) return
    this.#host = host
    this.#clocks.tlsProtocol = host.encryptions.find((one) => one.endsWith(TLS_PROTOCOL))
    const registered = Promise.all([
      this.#registerOwn(host),
      ...[...this.#transports.values()].map((transport) => this.#register(host, transport)),
    ])
    const opened = (connection: Connection): void => {
      if (host.isProven(connection)) this.#table.opened(connection)
    }
    host.events.addEventListener('connection:open', ({ detail }) => opened(detail))
    host.events.addEventListener('peer:identify', ({ detail }) => {
      if (host.isProven(detail.connection)) this.#identified(detail)
    })
    for (const connection of host.connections()) opened(connection)
    await registered
  }

  /** Starts dialling known peers. It may be called again after {@link end}. */
  protected begin(): void {
    if (this.#twins.hasYielded) return
    this.#table.resume()
    this.#clocks.resume()
    this.#dialler.start()
    this.#isRunning = true
    this.#pollIdleLater()
  }

  /** Stops dialling. When it returns, all peers are down and no timer is left. */
  protected end(): void {
    this.#dialler.stop()
    this.#table.stop()
    this.#clocks.stop()
    this.#isRunning = false
    this.#cancelIdlePoll?.()
    this.#cancelIdlePoll = undefined
    for (const peer of this.#demand.awaited) this.#notOpened(peer)
  }

  transport(name: string, init: TransportInit = {}): FabricTransport {
    const { protocols, lanes } = resolveTransport(name, init)
    if (this.#transports.has(name)) throw new TypeError(`name must be new, got ${name}`)
    if (this.#transports.size >= TRANSPORTS_MAX) {
      throw new RangeError(`transports must be at most ${TRANSPORTS_MAX}`)
    }
    const deps = {
      ...this.deps,
      self: this.nodeId,
      peers: () => this.#table.peers,
      used: (peer: NodeId) => this.#table.used(peer),
      isOfTwin: (connection: Connection) => this.#table.isOfTwin(connection),
      onUse: (peer: NodeId) => this.#demand.used(peer, this.deps.clock.now()),
      onMessage: (connection: Connection) => this.#heard(connection),
      demand: (peer: NodeId) => this.#open(peer),
    }
    const transport = new ProtocolTransport(deps, protocols, lanes)
    this.#transports.set(name, transport)
    if (this.#host !== undefined) {
      this.#register(this.#host, transport).catch((error: unknown) => {
        this.deps.logger.log('error', 'transport not registered', { name, error: String(error) })
      })
    }
    return transport
  }

  learn(peer: NodeId, addresses: readonly string[]): void {
    checkType('peer', peer, 'string')
    checkAddresses('addresses', addresses)
    if (peer === this.nodeId || !this.mayConnect(peer)) return
    this.#dialler.step({ type: 'learn', peer, addresses })
  }

  limitLinks(limit: LinkLimit | undefined): void {
    this.#demand.limit(limit)
    if (this.#isRunning) this.#dialler.step({ type: 'tick' })
    this.#pollIdleLater()
  }

  forget(peer: NodeId): void {
    checkType('peer', peer, 'string')
    this.#notOpened(peer)
    this.#dialler.step({ type: 'forget', peer })
    this.#clocks.forget(peer)
  }

  drop(peer: NodeId, reason: string): void {
    checkType('peer', peer, 'string')
    this.deps.logger.log('info', 'peer dropped', { peer, reason })
    this.#dropped.add(peer)
    for (const oldest of this.#dropped) {
      if (this.#dropped.size <= DROPPED_MAX) break
      this.#dropped.delete(oldest)
    }
    this.forget(peer)
    this.#table.drop(peer)
  }

  readmit(peer: NodeId): void {
    this.#dropped.delete(peer)
  }

  hurry(): void {
    this.#dialler.step({ type: 'hurry' })
  }

  isReachable(peer: NodeId): boolean {
    return this.#table.used(peer) !== undefined || this.#isOnDemand(peer)
  }

  async checkPeers(peers: readonly NodeId[] = this.#table.peers): Promise<readonly NodeId[]> {
    const { checks } = this.#table
    const checked = peers.map(async (peer) => {
      const connection = this.#table.used(peer)
      if (connection === undefined) return []
      await checks.check(connection)
      return checks.isSilent(connection) ? [peer] : []
    })
    return (await Promise.all(checked)).flat()
  }

  roundTripMs(peer: NodeId): number | undefined {
    return this.#table.roundTripMs(peer)
  }

  measureRoundTripMs(peer: NodeId): Promise<number | undefined> {
    return this.#table.measureRoundTripMs(peer)
  }

  compareClock(known: KnownPeer, options: AbortOptions = {}): Promise<PeerClock | undefined> {
    return this.#clocks.compare({ ...known, addresses: validAddresses(known.addresses) }, options)
  }

  protected mayConnect(peer: NodeId): boolean {
    return !this.#twins.hasYielded && !this.#dropped.has(peer) && this.#config.mayConnect(peer)
  }

  /** In a partial mesh, what a peer sends replaces most heartbeats, which saves CPU time. */
  #heard(connection: Connection): void {
    this.#table.checks.heard(connection)
    if (this.#demand.isLimited) this.#table.heard(connection)
  }

  #isOnDemand(peer: NodeId): boolean {
    return this.#demand.isOnDemand(peer) && !this.#table.used(peer) && this.#dialler.canDial(peer)
  }

  /** Opens a link on demand. Returns false if the peer is not worth a dial. */
  #open(peer: NodeId): boolean {
    if (!this.#isOnDemand(peer)) return false
    if (this.#demand.awaited.has(peer)) return true
    this.#demand.wait(peer)
    this.#dialler.step({ type: 'demand', peer })
    return true
  }

  #notOpened(peer: NodeId): void {
    if (this.#table.used(peer) !== undefined) return
    this.#demand.failed(peer)
    for (const transport of this.#transports.values()) transport.notOpened(peer)
  }

  #pollIdleLater(): void {
    const { clock } = this.deps
    if (!this.#isRunning || !this.#demand.isLimited) return
    this.#cancelIdlePoll ??= clock.schedule(clock.now() + IDLE_POLL_INTERVAL_MS, () => {
      this.#cancelIdlePoll = undefined
      this.#demand.prune()
      for (const peer of this.#table.peers) {
        const connection = this.#demand.isIdle(peer, clock.now()) && this.#table.used(peer)
        if (connection && mayClose(connection, this.addresses)) this.#table.close(peer)
      }
      this.#pollIdleLater()
    })
  }

  #noteRelayed(peer: NodeId): void {
    this.#fallback.changed(peer, this.#table.used(peer)?.direct === false)
  }

  #up(peer: NodeId): void {
    this.#noteRelayed(peer)
    this.#demand.up(peer, this.deps.clock.now())
    this.#dialler.step({ type: 'up', peer })
    this.#clocks.forget(peer)
    this.deps.logger.log('info', 'peer up', { peer })
    for (const transport of this.#transports.values()) transport.up(peer)
    this.emit('peer:up', { peer })
  }

  #down(peer: NodeId): void {
    this.#noteRelayed(peer)
    this.#demand.down(peer, this.deps.clock.now())
    this.#dialler.step({ type: 'down', peer })
    this.#clocks.forget(peer)
    this.deps.logger.log('info', 'peer down', { peer })
    for (const transport of this.#transports.values()) transport.down(peer)
    this.emit('peer:down', { peer })
  }

  /** Resolves a duplicate identity. Never rejects. */
  async #part(pair: DuplicatePair): Promise<void> {
    await this.#twins.part(pair)
    // The younger twin's addresses may have replaced the older one's, so fetch those again.
    await this.#host?.identify(pair.older.connection).catch(() => {})
  }

  #found(twins: TwinsFound): void {
    if (twins.role === 'younger') {
      this.#dialler.stop()
      this.#table.stop()
    }
    this.emit('twins', twins)
  }

  async #registerOwn(host: MeshHost): Promise<void> {
    const heartbeats = heartbeatHandlers(this.deps.clock, this.#life, (one) => this.#heard(one))
    const handlers = { ...heartbeats, ...this.#twins.handlers }
    const options = { maxInboundStreams: SERVICE_STREAMS_MAX, runOnLimitedConnection: true }
    await handleProven(host, Object.entries(handlers), options)
  }

  async #register(host: MeshHost, transport: ProtocolTransport): Promise<void> {
    const accept = (stream: Stream, connection: Connection): void => {
      transport.accept(stream, connection)
    }
    const handlers = transport.protocols.map((protocol) => [protocol, accept] as const)
    await handleProven(host, handlers, {
      maxInboundStreams: STREAMS_INBOUND_MAX,
      maxOutboundStreams: STREAMS_INBOUND_MAX,
      runOnLimitedConnection: true,
    })
  }

  async #dial(peer: NodeId, addresses: readonly string[], cancelled: AbortSignal): Promise<void> {
    using deadline = new Deadline(this.deps.clock, DIAL_TIMEOUT_MS)
    const signal = AbortSignal.any([cancelled, deadline.signal])
    try {
      if (this.#host?.dialRelayed) await this.#fallback.dial(peer, addresses, signal)
      else await this.#host?.dial(peer, multiaddrsOf(peer, addresses), signal)
    } catch (error) {
      const isMissed = !this.#table.used(peer) && this.known.some((one) => one.peer === peer)
      if (isMissed) void this.#clocks.dialFailed({ peer, addresses }, error)
      throw error
    } finally {
      this.#notOpened(peer)
    }
  }

  /** Tries the relays one after the other. The fabric rotates them between dials. */
  async #dialRelayed(peer: NodeId, all: readonly string[], signal: AbortSignal): Promise<void> {
    let failure: unknown
    for (const address of multiaddrsOf(peer, all)) {
      signal.throwIfAborted()
      try {
        return void (await this.#host?.dialRelayed?.(address, signal))
      } catch (error) {
        failure = error
      }
    }
    throw failure
  }

  /** Learns a peer's addresses. Only peers that passed the encrypter and the gate get here. */
  #identified({ peerId, listenAddrs, connection }: IdentifyResult): void {
    const peer = peerId.toString() as NodeId
    if (this.#table.used(peer) === undefined || this.#table.isOfTwin(connection)) return
    const told = listenAddrs.map(String)
    const addresses = validAddresses(reachableAddresses(told, connection.remoteAddr.toString()))
    // A peer without listen addresses cannot be dialled.
    if (addresses.length === 0) return
    this.#dialler.step({ type: 'learn', peer, addresses })
    this.emit('peer:addresses', { peer, addresses })
  }

  protected discovered({ id, multiaddrs }: PeerInfo): void {
    this.discoveredAt(id.toString() as NodeId, validAddresses(multiaddrs.map(String)))
  }

  protected discoveredAt(peer: NodeId, addresses: readonly string[]): void {
    if (peer === this.nodeId || !this.mayConnect(peer)) return
    this.#dialler.step({ type: 'discover', peer, addresses })
  }
}
