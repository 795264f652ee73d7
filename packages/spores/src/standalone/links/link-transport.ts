/** One protocol's `MessageTransport` over the links between the members of a store. */
import {
  type AbortOptions,
  type Bytes,
  type Clock,
  type MessageTransport,
  type MessageTransportEvents,
  type NodeId,
  TransportLostError,
  TransportRefusedError,
  TransportUnreachableError,
} from '@mycelium/interface'
import { partsOf, totalLength } from '@mycelium/interface/bytes'
import { TypedTarget } from '@mycelium/interface/events'
import { PendingRequests, withTimeout } from '@mycelium/interface/system'
import type { LinkFrame, Payload } from './link-wire.ts'
import type { MemberLink } from './member-link.ts'

/** The timeout of a request without a signal, as the contract gives it. */
const REQUEST_TIMEOUT_MS = 10_000
const REQUEST_IDS = 2 ** 32
/** The form of a code that a refusal passes on. */
const CODE = /^[A-Z][A-Z0-9_]{0,63}$/
const NO_BYTES = new Uint8Array()

type Handler = Parameters<MessageTransport['handle']>[0]

export interface LinkTransportDeps {
  readonly clock: Clock
  readonly self: NodeId
  /** The links that this member has opened. They carry its messages, requests and responses. */
  readonly outbound: ReadonlyMap<NodeId, MemberLink>
}

export interface LinkTransportInit {
  readonly name: string
  readonly messageBytesMax: number
  /** The most requests of one link that are handled at once. */
  readonly handlersMax: number
}

export class LinkTransport extends TypedTarget<MessageTransportEvents> implements MessageTransport {
  readonly self: NodeId
  readonly messageBytesMax: number
  readonly #deps: LinkTransportDeps
  readonly #init: LinkTransportInit
  readonly #pending = new PendingRequests<number, Uint8Array, MemberLink>()
  /** The requests that are being handled, by link and id. */
  readonly #handling = new Map<MemberLink, Map<number, AbortController>>()
  /** The links of the clients that may be sent messages. They are not among the peers. */
  readonly #clients = new Map<NodeId, MemberLink>()
  #handler: Handler | undefined
  #lastId = 0

  constructor(deps: LinkTransportDeps, init: LinkTransportInit) {
    super()
    this.self = deps.self
    this.messageBytesMax = init.messageBytesMax
    this.#deps = deps
    this.#init = init
  }

  peers(): readonly NodeId[] {
    return [...this.#deps.outbound.keys()]
  }

  send(to: NodeId, message: Bytes): boolean {
    const payload = this.#checked(message)
    const link = this.#deps.outbound.get(to) ?? this.#clients.get(to)
    if (link === undefined || link.isFull) return false
    this.#send(link, 'message', 0, payload)
    return true
  }

  async request(to: NodeId, message: Bytes, { signal }: AbortOptions = {}): Promise<Uint8Array> {
    if (signal === undefined) {
      const createError = (why: string): Error => new TransportLostError(to, why)
      const timeout = { clock: this.#deps.clock, ms: REQUEST_TIMEOUT_MS, createError }
      return await withTimeout(timeout, (late) => this.request(to, message, { signal: late }))
    }
    signal.throwIfAborted()
    const payload = this.#checked(message)
    const link = this.#deps.outbound.get(to)
    if (link === undefined) throw new TransportUnreachableError(to, 'it is not connected')
    if (link.isFull) throw new TransportUnreachableError(to, 'its queue is full')
    const id = (this.#lastId = (this.#lastId + 1) % REQUEST_IDS)
    const response = this.#pending.wait(id, signal, link)
    this.#send(link, 'request', id, payload)
    try {
      return await response
    } finally {
      if (signal.aborted) this.#send(link, 'cancel', id, NO_BYTES)
    }
  }

  handle(handler: Handler): () => void {
    if (this.#handler !== undefined) throw new TypeError('handler must be the only one')
    this.#handler = handler
    return () => {
      if (this.#handler === handler) this.#handler = undefined
    }
  }

  // ---- events of the links

  announce(type: 'peer:up' | 'peer:down', peer: NodeId): void {
    this.emit(type, { peer })
  }

  /** Lets `send` reach a client. The end of its link is announced as `peer:down`. */
  admit(link: MemberLink): void {
    this.#clients.set(link.peer, link)
  }

  receive(link: MemberLink, { kind, id, payload }: LinkFrame): void {
    const isAwaited = this.#pending.noteOf(id) === link
    switch (kind) {
      case 'message':
        return this.emit('message', { from: link.peer, message: payload })
      case 'request':
        return void this.#respond(link, id, payload)
      case 'response':
        if (isAwaited) this.#pending.resolve(id, payload)
        return
      case 'refusal': {
        const code = Buffer.from(payload).toString()
        if (isAwaited) this.#pending.reject(id, new TransportRefusedError(link.peer, code))
        return
      }
      case 'cancel':
        return this.#handling.get(link)?.get(id)?.abort(new Error('the requester has given up'))
    }
  }

  /** Ends the requests of a link in both directions. */
  ended(link: MemberLink, cause: Error): void {
    this.#pending.rejectEach(
      (used) =>
        used === link && new TransportLostError(link.peer, 'the connection ended', { cause }),
    )
    for (const handling of this.#handling.get(link)?.values() ?? []) handling.abort(cause)
    this.#handling.delete(link)
    if (this.#clients.get(link.peer) !== link) return
    this.#clients.delete(link.peer)
    this.announce('peer:down', link.peer)
  }

  async #respond(link: MemberLink, id: number, message: Uint8Array): Promise<void> {
    const refuse = (code: string): void => this.#send(link, 'refusal', id, Buffer.from(code))
    const handling = this.#handling.get(link) ?? new Map<number, AbortController>()
    if (this.#handler === undefined) return refuse('ERR_TRANSPORT_NO_HANDLER')
    const isBusy = handling.size >= this.#init.handlersMax || handling.has(id)
    if (isBusy) return refuse('ERR_TRANSPORT_BUSY')
    const gone = new AbortController()
    this.#handling.set(link, handling.set(id, gone))
    try {
      const response = partsOf(await this.#handler(link.peer, message, { signal: gone.signal }))
      if (totalLength(response) > this.messageBytesMax) refuse('ERR_TRANSPORT_ANSWER_TOO_LONG')
      else this.#send(link, 'response', id, response)
    } catch (error) {
      const code = (error as { readonly code?: unknown } | undefined)?.code
      refuse(typeof code === 'string' && CODE.test(code) ? code : 'ERR_TRANSPORT_HANDLER')
    } finally {
      handling.delete(id)
    }
  }

  #send(link: MemberLink, kind: LinkFrame['kind'], id: number, payload: Payload): void {
    link.send({ kind, id, transport: this.#init.name, payload })
  }

  #checked(message: Bytes): Payload {
    const parts = partsOf(message)
    const length = totalLength(parts)
    if (length <= this.messageBytesMax) return parts
    const limit = `at most ${this.messageBytesMax} bytes`
    throw new RangeError(`message must have ${limit}, got ${length}`)
  }
}
