import { addAbortListener } from 'node:events'
import type { Connection, Stream } from '@libp2p/interface'
import {
  type AbortOptions,
  type Bytes,
  type Clock,
  type Logger,
  type MessageTransport,
  type MessageTransportEvents,
  type NodeId,
  type Random,
  TransportLostError,
  TransportUnreachableError,
  type TypedEvents,
} from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { totalLength } from '@mycelium/interface/bytes'
import { TypedTarget } from '@mycelium/interface/events'
import { REQUEST_LIMIT_MS, STREAM_OPEN_TIMEOUT_MS } from './constants.ts'
import { Deadline } from './deadline.ts'
import { type Handler, Lane, type LaneConfig, partsOf } from './lane.ts'
import { createFrameDecoder, encodeFrame } from './wire.ts'

/** A fabric's {@link MessageTransport}, which also reports each peer's protocol version. */
export interface FabricTransport extends MessageTransport, TypedEvents<MessageTransportEvents> {
  /** Protocol ids, newest first. */
  readonly protocols: readonly string[]
  /**
   * Returns the negotiated `<major>.<minor>`, which is known once something was sent to the peer.
   */
  versionOf(peer: NodeId): string | undefined
}

export interface TransportDeps {
  readonly self: NodeId
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly peers: () => readonly NodeId[]
  readonly used: (peer: NodeId) => Connection | undefined
  readonly isOfTwin: (connection: Connection) => boolean
  /** Called for each message to or from a connected peer. */
  readonly onUse: (peer: NodeId) => void
  /** Called when data arrives on a connection. */
  readonly onMessage: (connection: Connection) => void
  /** Starts to open a link to a peer that has none. Returns false if none will be opened. */
  readonly demand: (peer: NodeId) => boolean
}

/** The transport of one protocol over a fabric's connections. */
export class ProtocolTransport
  extends TypedTarget<MessageTransportEvents>
  implements FabricTransport
{
  readonly protocols: readonly string[]
  readonly #deps: TransportDeps
  readonly #config: LaneConfig
  readonly #lanes = new Map<NodeId, Lane>()
  /** The lanes whose messages wait for a link that is being opened on demand. */
  readonly #waiting = new Map<NodeId, Lane>()
  #handler: Handler | undefined

  constructor(deps: TransportDeps, protocols: readonly string[], config: LaneConfig) {
    super()
    this.#deps = deps
    this.#config = config
    this.protocols = protocols
    for (const peer of deps.peers()) this.#lanes.set(peer, this.#newLane(peer))
  }

  get self(): NodeId {
    return this.#deps.self
  }

  get messageBytesMax(): number {
    return this.#config.messageBytesMax
  }

  peers(): readonly NodeId[] {
    return [...this.#lanes.keys()].filter((peer) => this.#isUp(peer))
  }

  versionOf(peer: NodeId): string | undefined {
    return this.#lanes.get(peer)?.protocol?.split('/').at(-1)
  }

  send(to: NodeId, message: Bytes): boolean {
    const frame = encodeFrame('message', undefined, this.#checked(message))
    return this.#laneTo(to)?.send(frame) === true
  }

  async request(to: NodeId, message: Bytes, { signal }: AbortOptions = {}): Promise<Uint8Array> {
    const parts = this.#checked(message)
    signal?.throwIfAborted()
    const lane = this.#laneTo(to)
    if (lane === undefined) throw new TransportUnreachableError(to, 'not connected')
    const { requests } = lane
    const { id, answer } = requests.ask()
    const fail = (error: unknown): void => {
      const wasWritten = requests.isWritten(id)
      if (requests.reject(id, error) && wasWritten) lane.cancel(id)
    }
    const onDropped = (why: string): void => fail(new TransportUnreachableError(to, why))
    if (!lane.ask(id, parts, onDropped)) onDropped('its queue is full')
    using _ = signal && addAbortListener(signal, () => fail(signal.reason))
    const { clock } = this.#deps
    const cancelTimer =
      signal === undefined
        ? clock.schedule(clock.now() + REQUEST_LIMIT_MS, () => {
            const why = `none in ${REQUEST_LIMIT_MS} ms`
            const cause = requests.isWritten(id) ? TransportLostError : TransportUnreachableError
            fail(new cause(to, why))
          })
        : (): void => {}
    try {
      return await answer
    } finally {
      cancelTimer()
    }
  }

  handle(handler: Handler): () => void {
    checkType('handler', handler, 'function')
    if (this.#handler !== undefined) throw new TypeError('handler must be the only one')
    const own: Handler = (...question) => handler(...question)
    this.#handler = own
    return () => {
      if (this.#handler === own) this.#handler = undefined
    }
  }

  /** Called by the fabric when the peer's first connection opens. */
  up(peer: NodeId): void {
    const waiting = this.#waiting.get(peer)
    this.#waiting.delete(peer)
    this.#lanes.set(peer, waiting ?? this.#newLane(peer))
    waiting?.move()
    this.emit('peer:up', { peer })
  }

  /** Called by the fabric when a link that was demanded will not open. */
  notOpened(peer: NodeId): void {
    const waiting = this.#waiting.get(peer)
    this.#waiting.delete(peer)
    waiting?.close()
  }

  /** Called by the fabric when the peer's active connection changes. */
  moved(peer: NodeId): void {
    this.#lanes.get(peer)?.move()
  }

  /** Called by the fabric when the peer loses its last connection or is dropped. */
  down(peer: NodeId): void {
    const lane = this.#lanes.get(peer)
    if (lane === undefined) return
    this.#lanes.delete(peer)
    lane.close()
    this.emit('peer:down', { peer })
  }

  /** Called by the fabric when a peer opens a stream to us. */
  accept(stream: Stream, connection: Connection): void {
    const peer = connection.remotePeer.toString() as NodeId
    const decode = createFrameDecoder(this.#config)
    stream.addEventListener('message', ({ data }) => {
      if (this.#deps.isOfTwin(connection)) return
      this.#deps.onMessage(connection)
      try {
        for (const chunk of data instanceof Uint8Array ? [data] : data) {
          for (const frame of decode(chunk)) {
            // Check before each frame, because a listener may have dropped the peer.
            if (!this.#isUp(peer)) throw new Error('the peer is down')
            this.#deps.onUse(peer)
            this.#lanes.get(peer)?.receive(frame, connection)
          }
        }
      } catch (error) {
        this.#deps.logger.log('warn', 'stream reset', { peer, error: String(error) })
        stream.abort(error instanceof Error ? error : new Error('reset', { cause: error }))
      }
    })
    // The stream is one-way, so close our half when the peer closes its own.
    stream.addEventListener('remoteCloseWrite', () => {
      stream.close().catch((error: unknown) => {
        stream.abort(new Error('could not be closed gracefully', { cause: error }))
      })
    })
    if (!this.#isUp(peer)) stream.abort(new Error('the peer is down'))
  }

  #laneTo(peer: NodeId): Lane | undefined {
    if (this.#isUp(peer)) {
      this.#deps.onUse(peer)
      return this.#lanes.get(peer)
    }
    if (!this.#deps.demand(peer)) return undefined
    const lane = this.#waiting.get(peer) ?? this.#newLane(peer)
    this.#waiting.set(peer, lane)
    return lane
  }

  #newLane(peer: NodeId): Lane {
    const { clock, random } = this.#deps
    const deps = {
      peer,
      random,
      connection: () => this.#deps.used(peer),
      open: (connection: Connection) => this.#open(connection),
      now: () => clock.now(),
      handler: () => this.#handler,
      onMessage: (message: Uint8Array) => {
        this.emit('message', { from: peer, message })
      },
    }
    return new Lane(deps, this.#config)
  }

  async #open(connection: Connection): Promise<Stream> {
    using deadline = new Deadline(this.#deps.clock, STREAM_OPEN_TIMEOUT_MS)
    const { signal } = deadline
    return await connection.newStream([...this.protocols], { signal, runOnLimitedConnection: true })
  }

  /** Checks the connection table, which is updated before the events are emitted. */
  #isUp(peer: NodeId): boolean {
    return this.#deps.used(peer) !== undefined
  }

  #checked(message: Bytes): Uint8Array[] {
    const parts = partsOf(message)
    const length = totalLength(parts)
    if (length > this.messageBytesMax) {
      throw new RangeError(`message must have at most ${this.messageBytesMax} bytes, got ${length}`)
    }
    return parts
  }
}
