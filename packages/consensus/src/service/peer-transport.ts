/**
 * Messages between listed peers, over the connections of any libp2p host. Each pair shares one
 * stream, which the peer with the smaller ID opens. A new stream ends the old one first, so nothing
 * that a peer sent before its restart arrives after something that it sent later.
 */
import type { Connection, Stream } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import {
  type AbortOptions,
  checkRange,
  type Bytes,
  type MessageTransportEvents,
  type NodeId,
  type Startable,
} from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { messageOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { Serial } from '@mycelium/interface/serial'
import { pause, within } from '@mycelium/interface/system'
import { CONSENSUS_MESSAGE_BYTES } from '../constants.ts'
import type { OneWayTransport } from '../verifier-types.ts'
import {
  addressBookOf,
  protocolOf,
  selfOf,
  type AddressBook,
  type HostComponents,
  type PeerAddress,
} from './host.ts'
import { MessageStream } from './message-stream.ts'

/** The first and the longest delay between two attempts to reach a peer. */
const RETRY_MS_MIN = 100
const RETRY_MS_MAX = 5_000
/** The time for one dial, or for opening one stream. It is libp2p's default for both. */
const ATTEMPT_MS = 10_000

export interface PeerTransportInit {
  /** The only peers that this host exchanges messages with. It may be one of them. */
  readonly peers: readonly PeerAddress[]
  /**
   * The name in the libp2p protocol. Each transport of a host needs its own.
   * @default 'default'
   */
  readonly name?: string
}

/** A transport for `createConsensus` or `createVerifier`. It starts and stops with its host. */
export interface PeerTransport extends OneWayTransport, Startable {
  /** The listed peers that are not connected, each with the reason. */
  readonly unreachable: Readonly<Record<NodeId, string>>
}

/**
 * Creates a service for `services` of `createLibp2p`. It dials the listed peers again and again,
 * and refuses the streams of all others.
 *
 * @throws {TypeError | RangeError} an option is wrong
 */
export function peerTransport(
  init: PeerTransportInit,
): (components: HostComponents) => PeerTransport {
  checkOptions('peerTransport', init, { peers: 'array', name: 'string?' })
  const protocol = protocolOf('peer-transport', init.name ?? 'default')
  const book = addressBookOf('peers', init.peers)
  return (components) => new HostTransport(components, protocol, book)
}

interface Peer {
  readonly id: NodeId
  readonly addresses: readonly Multiaddr[]
  stream: MessageStream | undefined
  problem: string
  /** Aborts when the peer has a new connection, and when the transport stops. */
  connected: AbortController
}

export class HostTransport extends TypedTarget<MessageTransportEvents> implements PeerTransport {
  readonly self: NodeId
  readonly messageBytesMax: number = CONSENSUS_MESSAGE_BYTES
  readonly #host: HostComponents
  readonly #protocol: string
  readonly #peers = new Map<string, Peer>()
  readonly #serial = new Serial()
  #running: { readonly stopping: AbortController; readonly loops: Promise<void>[] } | undefined

  constructor(host: HostComponents, protocol: string, book: AddressBook) {
    super()
    this.self = selfOf(host)
    this.#host = host
    this.#protocol = protocol
    for (const [id, addresses] of book) {
      const state = { stream: undefined, connected: new AbortController() }
      if (id !== this.self)
        this.#peers.set(id, { id, addresses, problem: 'not dialled yet', ...state })
    }
  }

  get unreachable(): Record<NodeId, string> {
    const peers = [...this.#peers.values()].filter(({ stream }) => stream === undefined)
    return Object.fromEntries(peers.map(({ id, problem }) => [id, problem]))
  }

  peers(): NodeId[] {
    return [...this.#peers.values()].flatMap(({ id, stream }) => (stream === undefined ? [] : id))
  }

  send(to: NodeId, message: Bytes): boolean {
    checkType('to', to, 'string')
    checkType('message', message, 'bytes|iterable')
    const bytes = message instanceof Uint8Array ? message : Buffer.concat([...message])
    checkRange('message.length', bytes.length, [0, CONSENSUS_MESSAGE_BYTES])
    return this.#peers.get(to)?.stream?.send(bytes) ?? false
  }

  async start(options?: AbortOptions): Promise<void> {
    checkOptions('start', options, ABORT_OPTIONS)
    await this.#serial.run(async () => {
      options?.signal?.throwIfAborted()
      if (this.#running !== undefined) return
      const { registrar, events } = this.#host
      await registrar.handle(this.#protocol, this.#accept, { runOnLimitedConnection: true })
      events.addEventListener('connection:open', this.#onConnection)
      const stopping = new AbortController()
      const loops = Array.from(this.#peers.values(), (peer) => this.#keep(peer, stopping.signal))
      this.#running = { stopping, loops }
    })
  }

  async stop(): Promise<void> {
    await this.#serial.run(async () => {
      if (this.#running === undefined) return
      const { stopping, loops } = this.#running
      this.#running = undefined
      stopping.abort()
      this.#host.events.removeEventListener('connection:open', this.#onConnection)
      for (const peer of this.#peers.values()) {
        this.#drop(peer, new Error('the transport is stopped'))
        peer.connected.abort()
      }
      await Promise.all([...loops, this.#host.registrar.unhandle(this.#protocol)])
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  /** Reaches a peer, and again whenever it is lost. It never rejects. */
  async #keep(peer: Peer, signal: AbortSignal): Promise<void> {
    for (let retryMs = RETRY_MS_MIN; ; retryMs = Math.min(2 * retryMs, RETRY_MS_MAX)) {
      // The delay makes simultaneous dials rare, and lets a connection's first tick pass. libp2p
      // cuts a duplicate in it, and Yamux 8.0.3 crashes the process if a stream has just opened.
      await pause(RETRY_MS_MIN * Math.random(), signal)
      if (signal.aborted) return
      peer.connected = new AbortController()
      try {
        if (peer.stream === undefined) await this.#reach(peer, signal)
      } catch (error) {
        if (!signal.aborted) peer.problem = messageOf(error)
      }
      await pause(retryMs, peer.connected.signal)
      if (peer.stream === undefined) continue
      retryMs = RETRY_MS_MIN
      // The host's own pings end a connection that has died without notice.
      await peer.stream.ended
    }
  }

  /** Takes the next step to a stream: it dials, or opens the stream on the newest connection. */
  async #reach(peer: Peer, stopping: AbortSignal): Promise<void> {
    const { connectionManager } = this.#host
    const connection = connectionManager
      .getConnections()
      .findLast(({ remotePeer, status }) => status === 'open' && remotePeer.toString() === peer.id)
    await within(ATTEMPT_MS, stopping, async (signal) => {
      if (connection === undefined)
        await connectionManager.openConnection([...peer.addresses], { signal })
      else if (this.self < peer.id) {
        const options = { signal, runOnLimitedConnection: true }
        this.#adopt(peer, await connection.newStream(this.#protocol, options))
      } else peer.problem = `it is connected, but has not opened ${this.#protocol}`
    })
  }

  readonly #onConnection = ({ detail }: { readonly detail: Connection }): void => {
    this.#peers.get(detail.remotePeer.toString())?.connected.abort()
  }

  readonly #accept = (stream: Stream, { remotePeer }: Connection): void => {
    const peer = this.#peers.get(remotePeer.toString())
    if (peer !== undefined && peer.id < this.self) this.#adopt(peer, stream)
    else stream.abort(new Error('the peer is not listed, or has the greater ID'))
  }

  #adopt(peer: Peer, raw: Stream): void {
    if (this.#running === undefined) return raw.abort(new Error('the transport is stopped'))
    this.#drop(peer, new Error('a newer stream has replaced this one'))
    const stream = new MessageStream(raw, (message) =>
      this.emit('message', { from: peer.id, message }),
    )
    peer.stream = stream
    void stream.ended.then((reason) => {
      if (peer.stream === stream) this.#drop(peer, reason)
    })
    this.emit('peer:up', { peer: peer.id })
  }

  #drop(peer: Peer, reason: Error): void {
    const { stream } = peer
    if (stream === undefined) return
    peer.stream = undefined
    peer.problem = reason.message
    stream.abort(reason)
    this.emit('peer:down', { peer: peer.id })
  }
}
