/**
 * Carries the traffic of all processes over one transport, also to this node itself. A frame is a
 * byte for its kind, the 16 bytes of the process's id, and the content.
 */
import { decode, encode } from '@mycelium/consensus/core'
import type {
  AbortOptions,
  Bytes,
  Clock,
  Logger,
  MessageTransport,
  MessageTransportEvents,
  NodeId,
} from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { withTimeout } from '@mycelium/interface/system'
import { ByteReader, ByteWriter } from '@mycelium/raft/core'
import type { Message, ReplicaStatus, Request } from './core/messages.ts'
import { ProcessUnavailableError } from './errors.ts'
import { MESSAGE, REQUEST, STATUS } from './wire.ts'

const KIND_RAFT = 0
/** The content is a request, or messages with their lengths. */
const KIND_OWN = 1
const HEADER_BYTES = 17
/** The room for a frame's header and a length, or for the fields of a response. */
const OVERHEAD_BYTES = 64
const STATUS_MS_MAX = 1_500

type RequestHandler = Parameters<MessageTransport['handle']>[0]

export interface PeerHandlers {
  receive(from: NodeId, id: string, message: Message): void
  respond(from: NodeId, id: string, request: Request): Promise<Uint8Array>
}

interface Deps {
  readonly clock: Clock
  readonly logger: Logger
  readonly transport: MessageTransport
}

const headerOf = (kind: number, id: string): Uint8Array =>
  Buffer.concat([Uint8Array.of(kind), Buffer.from(id, 'hex')])
const idIn = (frame: Uint8Array): string =>
  Buffer.from(frame.subarray(1, HEADER_BYTES)).toString('hex')

export class PeerNetwork {
  /** The most bytes of a blob or a stream in one response. */
  readonly payloadBytesMax: number
  readonly #deps: Deps
  readonly #groups = new Map<string, GroupTransport>()
  /** The messages of this task, by node and process. They leave together. */
  readonly #outbox = new Map<string, Message[]>()
  #handlers: PeerHandlers | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.payloadBytesMax = deps.transport.messageBytesMax - OVERHEAD_BYTES
  }

  listen(handlers: PeerHandlers, signal: AbortSignal): void {
    const { transport } = this.#deps
    this.#handlers = handlers
    const release = transport.handle(async (from, frame, options) => {
      const [id, content] = [idIn(frame), frame.subarray(HEADER_BYTES)]
      if (frame[0] === KIND_OWN) {
        return await handlers.respond(from, id, decode(REQUEST, content, content.length))
      }
      const handler = this.#groups.get(id)?.handler
      if (handler === undefined) throw new ProcessUnavailableError('it has no such replica')
      return await handler(from, content, options)
    })
    signal.addEventListener('abort', release)
    transport.addEventListener('message', ({ detail }) => this.#receive(detail), { signal })
    const onDown = ({ detail }: { readonly detail: { readonly peer: NodeId } }): void => {
      for (const group of this.#groups.values()) group.emit('peer:down', detail)
    }
    transport.addEventListener('peer:down', onDown, { signal })
  }

  /** Returns the transport of a process's Raft group, which works until `signal` aborts. */
  groupTransport(id: string, signal: AbortSignal): MessageTransport {
    const group = new GroupTransport(this.#deps.transport, headerOf(KIND_RAFT, id))
    this.#groups.set(id, group)
    signal.addEventListener('abort', () => this.#groups.delete(id))
    return group
  }

  /** Sends a message, which may be lost. It never arrives during this call. */
  send(to: NodeId, id: string, message: Message): void {
    const key = to + id
    const queued = this.#outbox.get(key)
    if (queued) return void queued.push(message)
    const messages = [message]
    this.#outbox.set(key, messages)
    queueMicrotask(() => {
      this.#outbox.delete(key)
      if (to !== this.#deps.transport.self) return this.#transmit(to, id, messages)
      for (const one of messages) this.#handlers?.receive(to, id, one)
    })
  }

  async request(
    { node, id }: { readonly node: NodeId; readonly id: string },
    request: Request,
    limit: AbortOptions & { readonly ms: number },
  ): Promise<Uint8Array> {
    const { clock, transport } = this.#deps
    if (node === transport.self) return await this.#handlers!.respond(node, id, request)
    const frame = [headerOf(KIND_OWN, id), encode(REQUEST, request)]
    return await withTimeout({ clock, ...limit }, (signal) =>
      transport.request(node, frame, { signal }),
    )
  }

  /** Asks a replica how it is. Returns `undefined` if it does not answer in time. */
  async statusOf(
    node: NodeId,
    id: string,
    signal: AbortSignal,
  ): Promise<ReplicaStatus | undefined> {
    try {
      const limit = { ms: STATUS_MS_MAX, signal }
      const bytes = await this.request({ node, id }, { type: 'status' }, limit)
      return decode(STATUS, bytes, bytes.length)
    } catch (error) {
      this.#deps.logger.log('trace', 'a replica gives no status', { node, error: messageOf(error) })
      return undefined
    }
  }

  #transmit(to: NodeId, id: string, messages: readonly Message[]): void {
    const writer = new ByteWriter()
    const flush = (): void => {
      this.#deps.transport.send(to, [headerOf(KIND_OWN, id), writer.view])
      writer.clear()
    }
    for (const message of messages) {
      const bytes = encode(MESSAGE, message)
      if (writer.length + bytes.length > this.payloadBytesMax) flush()
      writer.bytes(bytes)
    }
    flush()
  }

  #receive({ from, message: frame }: MessageTransportEvents['message']): void {
    const [id, content] = [idIn(frame), frame.subarray(HEADER_BYTES)]
    if (frame[0] === KIND_RAFT)
      return this.#groups.get(id)?.emit('message', { from, message: content })
    const messages: Message[] = []
    try {
      const reader = new ByteReader(content, content.length)
      while (reader.at < content.length) {
        messages.push(decode(MESSAGE, reader.view(content.length), content.length))
      }
    } catch (error) {
      this.#deps.logger.log('debug', 'a malformed message is dropped', {
        from,
        error: messageOf(error),
      })
    }
    for (const message of messages) this.#handlers?.receive(from, id, message)
  }
}

/** The part of a transport whose frames have one header. */
class GroupTransport extends TypedTarget<MessageTransportEvents> implements MessageTransport {
  readonly self: NodeId
  readonly messageBytesMax: number
  readonly #transport: MessageTransport
  readonly #header: Uint8Array
  handler: RequestHandler | undefined

  constructor(transport: MessageTransport, header: Uint8Array) {
    super()
    this.self = transport.self
    this.messageBytesMax = transport.messageBytesMax - HEADER_BYTES
    this.#transport = transport
    this.#header = header
  }

  override emit<Type extends keyof MessageTransportEvents>(
    type: Type,
    detail: MessageTransportEvents[Type],
  ): void {
    super.emit(type, detail)
  }

  peers(): readonly NodeId[] {
    return this.#transport.peers()
  }

  send(to: NodeId, message: Bytes): boolean {
    return this.#transport.send(to, this.#frame(message))
  }

  request(to: NodeId, message: Bytes, options?: AbortOptions): Promise<Uint8Array> {
    return this.#transport.request(to, this.#frame(message), options)
  }

  handle(handler: RequestHandler): () => void {
    this.handler = handler
    return () => (this.handler = undefined)
  }

  #frame(message: Bytes): Bytes {
    return [this.#header, ...(message instanceof Uint8Array ? [message] : message)]
  }
}
