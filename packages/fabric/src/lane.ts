import type { Connection, Stream } from '@libp2p/interface'
import { type Bytes, type NodeId, type Random, TransportRefusedError } from '@mycelium/interface'
import { totalLength } from '@mycelium/interface/bytes'
import { PENDING_REQUESTS_MAX } from './constants.ts'
import { FabricFrameError } from './errors.ts'
import { Outbox, type OutboxConfig, type OutboxDeps } from './outbox.ts'
import { PeerRequests } from './peer-requests.ts'
import { encodeFrame, type Frame, isRefusalCode } from './wire.ts'

export type Handler = (
  from: NodeId,
  message: Uint8Array,
  options: { readonly signal: AbortSignal },
) => Promise<Bytes>

export interface LaneConfig extends OutboxConfig {
  readonly messageBytesMax: number
  readonly handlersMax: number
}

export interface LaneDeps extends Pick<OutboxDeps, 'connection' | 'open' | 'now'> {
  readonly peer: NodeId
  readonly random: Random
  readonly handler: () => Handler | undefined
  readonly onMessage: (message: Uint8Array) => void
}

/**
 * The state of one transport for one connected peer: its outbox and requests in both directions.
 */
export class Lane {
  readonly requests: PeerRequests
  readonly #deps: LaneDeps
  readonly #config: LaneConfig
  readonly #outbox: Outbox
  /** The peer's requests, from their arrival until the response is written. */
  readonly #handling = new Map<bigint, { controller: AbortController; connection: Connection }>()
  readonly #watched = new WeakSet<Connection>()
  #isClosed = false

  constructor(deps: LaneDeps, config: LaneConfig) {
    this.#deps = deps
    this.#config = config
    this.requests = new PeerRequests(deps.peer, deps.random)
    const onBroken = (stream: Stream): void => this.requests.broken(stream)
    this.#outbox = new Outbox({ ...deps, onBroken }, config)
  }

  /** The protocol ID negotiated with the peer. */
  get protocol(): string | undefined {
    return this.#outbox.protocol
  }

  /** Queues a message. Returns false if the queue is full or the peer just refused a stream. */
  send(bytes: Uint8Array): boolean {
    if (this.#outbox.isHeldOff || !this.#outbox.hasRoom(bytes.length)) return false
    this.#outbox.push({ bytes, isCounted: true })
    return true
  }

  /** Queues a request. Returns false if the queue is full. */
  ask(id: bigint, parts: readonly Uint8Array[], onDropped: (why: string) => void): boolean {
    const bytes = encodeFrame('question', id, parts)
    if (this.requests.size > PENDING_REQUESTS_MAX || !this.#outbox.hasRoom(bytes.length))
      return false
    const onWritten = (stream: Stream): void => {
      const connection = this.#deps.connection()
      this.requests.written(id, stream, connection)
      if (connection !== undefined) this.#watch(connection)
    }
    const isWanted = (): boolean => this.requests.noteOf(id) !== undefined
    this.#outbox.push({ bytes, isCounted: true, isWanted, onWritten, onDropped })
    return true
  }

  /** Cancels a request. The frame bypasses the queue limit, as there is at most one per request. */
  cancel(id: bigint): void {
    this.#outbox.push({ bytes: encodeFrame('cancel', id, []), isCounted: false })
  }

  /** @throws `ERR_FABRIC_FRAME` */
  receive(frame: Frame, connection: Connection): void {
    switch (frame.kind) {
      case 'message':
        this.#deps.onMessage(frame.bytes)
        break
      case 'question':
        this.#handle(frame.id, frame.bytes, connection)
        break
      case 'answer':
        this.requests.resolve(frame.id, frame.bytes)
        break
      case 'refusal':
        this.requests.reject(frame.id, new TransportRefusedError(this.#deps.peer, frame.code))
        break
      case 'cancel':
        this.#handling.get(frame.id)?.controller.abort(new Error('the requester has gone'))
        break
    }
  }

  move(): void {
    this.#outbox.move()
  }

  close(): void {
    this.#isClosed = true
    this.#outbox.close()
    this.requests.close()
    for (const { controller } of this.#handling.values()) {
      controller.abort(new Error('the requester has gone'))
    }
  }

  /** Ends the requests that depend on a connection when it closes. */
  #watch(connection: Connection): void {
    if (this.#watched.has(connection)) return
    this.#watched.add(connection)
    connection.addEventListener('close', () => {
      this.requests.broken(connection)
      for (const work of this.#handling.values()) {
        if (work.connection === connection)
          work.controller.abort(new Error('the requester has gone'))
      }
    })
  }

  #handle(id: bigint, message: Uint8Array, connection: Connection): void {
    if (this.#handling.has(id)) throw new FabricFrameError(`duplicate request ${id}`)
    const handler = this.#deps.handler()
    if (handler === undefined) {
      this.#refuse(id, 'ERR_TRANSPORT_NO_HANDLER')
      return
    }
    if (this.#handling.size >= this.#config.handlersMax) {
      this.#refuse(id, 'ERR_TRANSPORT_BUSY')
      return
    }
    const controller = new AbortController()
    this.#handling.set(id, { controller, connection })
    this.#watch(connection)
    void this.#work(handler, message, controller.signal).then((bytes) => {
      const done = (): void => void this.#handling.delete(id)
      const frame =
        typeof bytes === 'string'
          ? encodeFrame('refusal', id, [new TextEncoder().encode(bytes)])
          : encodeFrame('answer', id, bytes)
      // Nobody waits for the response after an abort.
      if (this.#isClosed || controller.signal.aborted) done()
      else this.#answer(frame, done)
    })
  }

  /** Runs the handler, and returns the response parts or a refusal code. Never rejects. */
  async #work(
    handler: Handler,
    message: Uint8Array,
    signal: AbortSignal,
  ): Promise<Uint8Array[] | string> {
    try {
      const parts = partsOf(await handler(this.#deps.peer, message, { signal }))
      const isTooLong = totalLength(parts) > this.#config.messageBytesMax
      return isTooLong ? 'ERR_TRANSPORT_ANSWER_TOO_LONG' : parts
    } catch (error) {
      const code: unknown = error instanceof Error && 'code' in error ? error.code : undefined
      return isRefusalCode(code) ? code : 'ERR_TRANSPORT_HANDLER'
    }
  }

  #answer(bytes: Uint8Array, done: () => void): void {
    this.#outbox.push({ bytes, isCounted: false, onWritten: done, onDropped: done })
  }

  /** Sends a refusal. It holds no handler slot, so the queue limit applies and bounds a flood. */
  #refuse(id: bigint, code: string): void {
    const bytes = encodeFrame('refusal', id, [new TextEncoder().encode(code)])
    if (this.#outbox.hasRoom(bytes.length)) this.#outbox.push({ bytes, isCounted: true })
  }
}

/**
 * Returns the parts of a message.
 * @throws {TypeError} a part is not a Uint8Array
 */
export function partsOf(message: Bytes): Uint8Array[] {
  const parts: unknown[] = message instanceof Uint8Array ? [message] : [...message]
  return parts.map((part) => {
    if (!(part instanceof Uint8Array)) throw new TypeError('message must consist of Uint8Arrays')
    return part
  })
}
