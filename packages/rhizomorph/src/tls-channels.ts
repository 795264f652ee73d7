import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import type { Server } from 'node:net'
import type { LinkSocket } from './link-socket.ts'
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  Defaulted,
  NodeId,
  Random,
  Startable,
} from '@mycelium/interface'
import { BulkRefusedError, BulkUnreachableError } from '@mycelium/interface'
import { checkReleasedOptions, checkType, type Shape } from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import { CHANNEL_INIT, checkOpen, checkProvider, CREDENTIALS, signalOf } from './arguments.ts'
import { ChannelAcceptor, GREETING_MAX } from './channel-acceptor.ts'
import {
  type ChannelConfig,
  type ChannelInit,
  type IdleKeepAliveRule,
  resolveChannelConfig,
} from './channel-config.ts'
import type { FramePacer } from './channel-link.ts'
import type { ChannelPath } from './channel-links.ts'
import { openChannel } from './channel-opener.ts'
import { LINKS_MAX } from './core/session-constants.ts'
import type { DuplexChannel } from './duplex-channel.ts'
import { PeerKeyError } from './errors.ts'
import type { LinkedChannel } from './linked-channel.ts'
import { ProviderState } from './provider-state.ts'
import { FINGERPRINT, fingerprintOf, type NodeCertificate } from './self-signed-certificate.ts'
import { pathNameOf, type TlsAddress } from './tls-address.ts'
import { TlsGuests, type TlsGuestsInit } from './tls-guests.ts'
import { createTlsServer, dialTls, refuse, type TlsEngine } from './tls-sockets.ts'

const INIT: Shape<TlsChannelsInit & NodeCertificate> = {
  local: 'string',
  ...CREDENTIALS,
  fingerprint: 'any', // It comes along when a whole certificate is spread into the options.
  peers: 'array',
  listen: 'object?',
  guests: 'object?',
  engine: 'string?',
  ...CHANNEL_INIT,
}
const PEER: Shape<TlsPeer> = { node: 'string', fingerprint: 'string', paths: 'array?' }
const CERTIFIED: Shape<CertifiedTlsPeer> = { node: 'string', verify: 'function', paths: 'array' }
const PATH: Shape<TlsPath> = {
  host: 'string?',
  port: 'number',
  localAddress: 'string?',
  weight: 'number?',
}

export interface TlsChannelsDeps {
  readonly clock: Clock
  readonly random: Random
  /** Slows down the reading of all links, to bound the CPU time that an untrusted peer takes. */
  readonly paceFrames?: FramePacer
  /** Lets links that have just received something skip their pings. */
  readonly idleKeepAlive?: IdleKeepAliveRule
}

/** One path to a peer. */
export interface TlsPath extends TlsAddress {
  /** The path's weight relative to other paths, above 0. If absent, measurements decide. */
  readonly weight?: number
}

/** A node that may connect, or be connected to. */
export interface TlsPeer {
  readonly node: NodeId
  /** SHA-256 of its public key, 64 hexadecimal digits in lower case. */
  readonly fingerprint: string
  /**
   * The paths to the peer, at most 16. Each becomes a link of every channel. If absent, only the
   * peer can open channels.
   */
  readonly paths?: readonly TlsPath[]
}

/** A node whose key is not known beforehand. This side opens all channels to it. */
export interface CertifiedTlsPeer {
  readonly node: NodeId
  /** Returns whether a certificate, whose key the other end has proven, is this node's. */
  verify(certificate: X509Certificate): boolean
  readonly paths: readonly TlsPath[]
}

export interface TlsChannelsInit extends ChannelInit {
  readonly local: NodeId
  /** PEM of this node's certificate and its private key: {@link createNodeCertificate}. */
  readonly certificate: string
  readonly privateKey: string
  /** The allowed peers. All others are refused, unless they are guests. */
  readonly peers: readonly (TlsPeer | CertifiedTlsPeer)[]
  /** @default none */
  readonly guests?: TlsGuestsInit
  /**
   * The address to listen on; port 0 picks a free one. If absent, this node accepts no channels.
   */
  readonly listen?: { readonly host: string; readonly port: number }
  /**
   * The TLS implementation. The two interoperate.
   * @default 'native' where the addon loads
   */
  readonly engine?: TlsEngine
}

/** Channels over TLS 1.3, both ends known by their keys. Listens between `start` and `stop`. */
export interface TlsChannels extends BulkChannelProvider, Startable {
  /** Where it listens; undefined before `start`, after `stop`, or without `listen`. */
  readonly address: { readonly host: string; readonly port: number } | undefined
  /** Opens a channel over every path to the peer. Rejects as BulkChannelProvider specifies. */
  open(remote: NodeId, purpose: string, options?: AbortOptions): Promise<LinkedChannel>
  accept(prefix: string, options?: AbortOptions): AsyncIterable<LinkedChannel>
  /**
   * Replaces a peer's paths. Open channels try new paths at once, and links over removed paths
   * continue until they break.
   *
   * @throws {TypeError} `node` is not a peer
   * @throws {RangeError} there are more than 16 paths
   */
  setPaths(node: NodeId, paths: readonly TlsPath[]): void
  /**
   * Replaces the allowed peers for all later connections. Open channels keep their links.
   *
   * @throws {TypeError} a fingerprint is malformed or belongs to two nodes
   * @throws {RangeError} a peer has more than 16 paths
   */
  setPeers(peers: readonly (TlsPeer | CertifiedTlsPeer)[]): void
}

/**
 * Creates a provider of channels over mutual TLS 1.3. Peers are identified by the SHA-256 of their
 * public keys, pinned in `init.peers`; chains and names are ignored. Session tickets and resumption
 * are disabled, so each connection proves both keys again.
 *
 * @throws {TypeError} a fingerprint is malformed or belongs to two nodes
 * @throws {RangeError} a limit is out of range
 */
export function createTlsChannels(
  deps: Defaulted<TlsChannelsDeps>,
  init: TlsChannelsInit,
): TlsChannels {
  checkProvider<typeof deps, TlsChannelsInit>('createTlsChannels', [deps, {}], [init, INIT])
  if (init.listen !== undefined) {
    checkType('listen', init.listen, 'object')
    checkReleasedOptions('listen', init.listen, { host: 'string?', port: 'number' })
  }
  return new PinnedTls(withClockAndRandom(deps), init)
}

class PinnedTls implements TlsChannels {
  readonly #deps: TlsChannelsDeps
  readonly #init: TlsChannelsInit
  readonly #config: ChannelConfig
  readonly #acceptor: ChannelAcceptor
  readonly #guests: TlsGuests | undefined
  #nodes = new Map<string, NodeId>()
  #peers = new Map<NodeId, TlsPeer | CertifiedTlsPeer>()
  readonly #opened = new Set<DuplexChannel>()
  readonly #state = new ProviderState()
  #server: Server | undefined

  constructor(deps: TlsChannelsDeps, init: TlsChannelsInit) {
    this.#deps = deps
    this.#init = init
    const {
      local,
      certificate: _,
      privateKey: __,
      peers,
      listen: ___,
      engine: ____,
      guests,
      ...channelInit
    } = init
    this.#config = resolveChannelConfig(channelInit)
    this.#acceptor = new ChannelAcceptor(deps, local, this.#config)
    this.#guests = guests && new TlsGuests(deps, local, guests)
    this.setPeers(peers)
  }

  setPeers(peers: readonly (TlsPeer | CertifiedTlsPeer)[]): void {
    const nodes = new Map<string, NodeId>()
    checkType('peers', peers, 'array')
    for (const peer of peers) {
      checkType('each of peers', peer, 'object')
      if ('verify' in peer) {
        checkReleasedOptions('a peer', peer, CERTIFIED)
        checkPaths(peer.paths)
        continue
      }
      checkReleasedOptions('a peer', peer, PEER)
      const { node, fingerprint, paths = [] } = peer
      if (!FINGERPRINT.test(fingerprint)) {
        throw new TypeError(`fingerprint of ${node} must be 64 hex digits, got ${fingerprint}`)
      }
      if (nodes.has(fingerprint)) {
        throw new TypeError(`fingerprint must be of one node, got ${fingerprint} twice`)
      }
      checkPaths(paths)
      nodes.set(fingerprint, node)
    }
    this.#nodes = nodes
    this.#peers = new Map(peers.map((peer) => [peer.node, peer]))
  }

  get address(): { readonly host: string; readonly port: number } | undefined {
    const address = this.#server?.address() as AddressInfo | null | undefined
    if (address === null || address === undefined) return undefined
    return { host: address.address, port: address.port }
  }

  /** Rejects with the system's error when the address cannot be listened on. */
  async start(options?: AbortOptions): Promise<void> {
    await this.#state.start(options, () => this.#listen())
  }

  async #listen(): Promise<void> {
    const { listen } = this.#init
    if (listen === undefined) return
    const guestsMax = this.#guests ? this.#guests.connectionsMax + GREETING_MAX : 0
    const server = createTlsServer(
      this.#init,
      {
        handshakeTimeout: this.#config.connectMs,
        maxConnections: this.#config.sessionsMax + GREETING_MAX + guestsMax,
      },
      (socket) => this.#take(socket),
    )
    this.#server = server
    await once(server.listen(listen), 'listening')
    if (this.#state.isStopped) server.close()
  }

  /** Accepts a connection if its key, which the TLS handshake has proven, is pinned. */
  #take(socket: LinkSocket): void {
    const node = this.#nodeOf(socket)
    const { remoteAddress = '', remotePort = 0 } = socket
    const address = `${remoteAddress}:${remotePort}`
    if (node !== undefined) this.#acceptor.handle(socket, address, { node })
    else if (this.#guests === undefined) refuse(socket)
    else this.#guests.take(socket, address)
  }

  #nodeOf(socket: LinkSocket): NodeId | undefined {
    const certificate = socket.getPeerX509Certificate()
    return certificate === undefined ? undefined : this.#nodes.get(fingerprintOf(certificate))
  }

  #isPeer(node: NodeId, socket: LinkSocket): boolean {
    const peer = this.#peers.get(node)
    if (peer === undefined || !('verify' in peer)) return this.#nodeOf(socket) === node
    const certificate = socket.getPeerX509Certificate()
    return certificate !== undefined && peer.verify(certificate)
  }

  async stop(): Promise<void> {
    await this.#state.stop(() => this.#stop())
  }

  async #stop(): Promise<void> {
    const reason = new Error('the provider of the channel was stopped')
    const closed = this.#server?.[Symbol.asyncDispose]()
    for (const channel of this.#opened) channel.abort(reason)
    await Promise.all([this.#acceptor.stop(reason), this.#guests?.stop(reason)])
    await closed
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async open(remote: NodeId, purpose: string, options?: AbortOptions): Promise<LinkedChannel> {
    checkOpen(remote, purpose)
    const signal = signalOf('open', options)
    signal?.throwIfAborted()
    this.#state.opening()
    const peer = this.#peers.get(remote)
    if (peer === undefined) throw new BulkRefusedError(remote, purpose, 'it is not a peer')
    const paths = this.#pathsOf(peer)
    if (paths.length === 0) throw new BulkUnreachableError(remote, 'its address is not known')
    const init = { local: this.#init.local, remote, purpose, paths }
    const rest = { config: this.#config, opened: this.#opened }
    return await openChannel(this.#deps, { ...init, ...rest }, { ...(signal && { signal }) })
  }

  setPaths(node: NodeId, paths: readonly TlsPath[]): void {
    checkType('node', node, 'string')
    const peer = this.#peers.get(node)
    if (peer === undefined) throw new TypeError(`node must be a peer, got ${node}`)
    checkPaths(paths)
    const now = { ...peer, paths }
    this.#peers.set(node, now)
    for (const channel of this.#opened) {
      if (channel.remote === node) channel.setPaths(this.#pathsOf(now))
    }
  }

  #pathsOf({ node, paths = [] }: TlsPeer | CertifiedTlsPeer): readonly ChannelPath[] {
    return paths.map((path) => ({
      key: pathNameOf(path),
      ...(path.weight === undefined ? {} : { weight: path.weight }),
      connect: async ({ signal }) => await this.#connect(node, path, signal),
    }))
  }

  accept(prefix: string, options: AbortOptions = {}): AsyncIterable<LinkedChannel> {
    return this.#acceptor.accept(prefix, options)
  }

  async #connect(remote: NodeId, path: TlsPath, signal: AbortSignal): Promise<LinkSocket> {
    const { weight: _, ...target } = path
    const check = (socket: LinkSocket): void => {
      if (!this.#isPeer(remote, socket)) throw new PeerKeyError(remote)
    }
    return await dialTls(target, this.#init, check, signal)
  }
}

function checkPaths(paths: readonly TlsPath[]): void {
  checkType('paths', paths, 'array')
  if (paths.length > LINKS_MAX) {
    throw new RangeError(`paths must be at most ${LINKS_MAX}, got ${paths.length}`)
  }
  for (const path of paths) {
    checkType('each of paths', path, 'object')
    checkReleasedOptions('a path', path, PATH)
    const { weight = 1 } = path
    if (!(weight > 0 && weight < Infinity)) {
      throw new RangeError(`weight must be above 0, got ${weight}`)
    }
  }
}
