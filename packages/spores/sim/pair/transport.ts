/** One protocol's transport for one run of a process. The network may lose, delay and reorder. */
import {
  type AbortOptions,
  type Bytes,
  type MessageTransport,
  type MessageTransportEvents,
  type NodeId,
  TransportLostError,
} from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import type { Host } from '@mycelium/simulator'

type Handler = Parameters<MessageTransport['handle']>[0]

const KINDS = ['message', 'question', 'answer'] as const
/** The header holds the protocol, the kind and the number. */
const HEAD_BYTES = 6
const ANSWER_MS_MAX = 3_000

export class SimTransport extends TypedTarget<MessageTransportEvents> implements MessageTransport {
  readonly messageBytesMax: number = 2 ** 22
  readonly self: NodeId
  readonly #host: Host
  readonly #protocol: number
  readonly #nodes: readonly NodeId[]
  readonly #questions = new Map<number, (answer: Uint8Array) => void>()
  readonly #received = new Map<NodeId, number>()
  #handler: Handler | undefined
  #number: number

  /** @param protocol - the first byte of its frames */
  constructor(host: Host, protocol: number, nodes: readonly NodeId[]) {
    super()
    this.#nodes = nodes
    this.self = host.name as NodeId
    this.#host = host
    this.#protocol = protocol
    // Later runs of the process use higher numbers.
    this.#number = host.incarnation * 2 ** 20
  }

  peers(): readonly NodeId[] {
    return this.#nodes.filter((node) => node !== this.self)
  }

  send(to: NodeId, message: Bytes): boolean {
    this.#send(to, 'message', ++this.#number, message)
    return true
  }

  async request(to: NodeId, message: Bytes, { signal }: AbortOptions = {}): Promise<Uint8Array> {
    const { clock } = this.#host
    const number = ++this.#number
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
    const lose = (): void => reject(new TransportLostError(to, 'no answer'))
    const cancel = clock.schedule(clock.now() + ANSWER_MS_MAX, lose)
    signal?.addEventListener('abort', lose)
    this.#questions.set(number, resolve)
    this.#send(to, 'question', number, message)
    try {
      return await promise
    } finally {
      cancel()
      signal?.removeEventListener('abort', lose)
      this.#questions.delete(number)
    }
  }

  handle(handler: Handler): () => void {
    this.#handler = handler
    return () => {
      this.#handler = undefined
    }
  }

  /** A message that was overtaken is lost. */
  receive(from: NodeId, frame: Uint8Array): void {
    const head = Buffer.from(frame.subarray(0, HEAD_BYTES))
    const [kind, number] = [KINDS[head.readUInt8(1)], head.readUInt32LE(2)]
    const message = frame.subarray(HEAD_BYTES)
    if (kind === 'answer') this.#questions.get(number)?.(message)
    else if (kind === 'question') {
      this.#handler?.(from, message, new AbortController()).then(
        (answer) => this.#send(from, 'answer', number, answer),
        () => {}, // the requester times out
      )
    } else if (number > (this.#received.get(from) ?? 0)) {
      this.#received.set(from, number)
      this.emit('message', { from, message })
    }
  }

  up(peer: NodeId): void {
    this.emit('peer:up', { peer })
  }

  down(peer: NodeId): void {
    this.emit('peer:down', { peer })
  }

  #send(to: NodeId, kind: (typeof KINDS)[number], number: number, message: Bytes): void {
    const head = Buffer.from([this.#protocol, KINDS.indexOf(kind), 0, 0, 0, 0])
    head.writeUInt32LE(number, 2)
    const parts = message instanceof Uint8Array ? [message] : message
    this.#host.send(to, Buffer.concat([head, ...parts]))
  }
}
