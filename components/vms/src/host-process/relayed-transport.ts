import {
  type AbortOptions,
  type Bytes,
  type MessageTransport,
  type MessageTransportEvents,
  type NodeId,
  TransportLostError,
  TransportRefusedError,
  TransportUnreachableError,
} from '@mycelium/interface'
import { joinBytes, partsOf } from '@mycelium/interface/bytes'
import { TypedTarget } from '@mycelium/interface/events'
import { PendingRequests } from '@mycelium/interface/system'
import type { FromHost, IntroducerOf, ToHost } from '../host-protocol/host-wire.ts'

type Handler = Parameters<MessageTransport['handle']>[0]

/** The size limit of a message. Introduction requests are short. */
const MESSAGE_BYTES_MAX = 65_536
const ASK_MS_MAX = 10_000
/** The most pending requests. */
const QUESTIONS_MAX = 256

export interface RelayedTransportInit {
  readonly self: NodeId
  readonly of: IntroducerOf
  /** Returns a request id that is unique among all transports of this process. */
  readonly nextId: () => number
  /** Sends a message to the daemon. Returns false if no daemon is connected. */
  readonly tell: (message: FromHost) => boolean
}

/**
 * The transport for a host process's introductions to other nodes. Its daemon relays the requests
 * over its own connections. Without a daemon no request can be sent, but established links keep
 * working.
 */
export class RelayedTransport
  extends TypedTarget<MessageTransportEvents>
  implements MessageTransport
{
  readonly self: NodeId
  readonly messageBytesMax: number = MESSAGE_BYTES_MAX
  readonly #init: RelayedTransportInit
  readonly #questions = new PendingRequests<number, Uint8Array, NodeId>()
  #connected: readonly NodeId[] = []
  #handler: Handler | undefined

  constructor(init: RelayedTransportInit) {
    super()
    this.self = init.self
    this.#init = init
  }

  peers(): readonly NodeId[] {
    return this.#connected
  }

  /** Always returns false, because introductions use only requests. */
  send(): boolean {
    return false
  }

  async request(to: NodeId, message: Bytes, options: AbortOptions = {}): Promise<Uint8Array> {
    const timeout = AbortSignal.timeout(ASK_MS_MAX)
    const signal = options.signal ? AbortSignal.any([options.signal, timeout]) : timeout
    signal.throwIfAborted()
    if (this.#questions.size >= QUESTIONS_MAX) {
      throw new TransportUnreachableError(to, 'too many requests are pending')
    }
    const id = this.#init.nextId()
    const question = joinBytes(partsOf(message))
    if (!this.#init.tell({ type: 'ask', id, of: this.#init.of, to, question })) {
      throw new TransportUnreachableError(to, 'there is no daemon here')
    }
    return await this.#questions.wait(id, signal, to)
  }

  handle(handler: Handler): () => void {
    this.#handler = handler
    return () => {
      if (this.#handler === handler) this.#handler = undefined
    }
  }

  /** Handles a response from the daemon. Responses to another transport's requests are ignored. */
  told(message: Extract<ToHost, { readonly type: 'answer' | 'refusal' }>): void {
    if (message.type === 'answer') return this.#questions.resolve(message.id, message.answer)
    const to = this.#questions.noteOf(message.id)
    if (to === undefined) return
    const { code, message: text } = message.failure
    this.#questions.reject(
      message.id,
      code === 'ERR_TRANSPORT_UNREACHABLE'
        ? new TransportUnreachableError(to, text)
        : new TransportRefusedError(to, code),
    )
  }

  /** Handles a peer's request. Rejects if the handler does. */
  async asked(from: NodeId, question: Uint8Array): Promise<Uint8Array> {
    const { signal } = new AbortController()
    if (this.#handler === undefined) throw new TransportUnreachableError(this.self, 'not ready')
    return joinBytes(partsOf(await this.#handler(from, question, { signal })))
  }

  connected(nodes: readonly NodeId[]): void {
    const before = this.#connected
    this.#connected = nodes
    for (const peer of nodes) if (!before.includes(peer)) this.emit('peer:up', { peer })
    for (const peer of before) if (!nodes.includes(peer)) this.emit('peer:down', { peer })
  }

  /**
   * Rejects all pending requests because the daemon is gone. They may or may not have been sent.
   */
  daemonLost(): void {
    this.#questions.rejectEach((to) => new TransportLostError(to, 'the daemon here has ended'))
  }
}
