/** The requests with which members add to the history of a full node, and read it. */
import { isFullNode, NotReadyError, UsageError, wholeNumber } from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import { EVENTS_LISTED_MAX, EVENTS_PENDING_MAX } from '../../constants.ts'
import { EventLimit } from '../../core/event-limit.ts'
import type { NetworkEvent } from '../../core/merge-events.ts'
import type { Context } from '../context.ts'
import { eventRange, networkEvent } from './commands.ts'
import type { EventStore } from './store.ts'

/** About how many reports one event can have: one of each voter, or of its host and gateways. */
export const REPORTS_PER_EVENT = 5
const REQUEST_MS_MAX = 5_000
const MESSAGE_BYTES_MAX = 4 * 2 ** 20

const request = z.union([
  z.object({ add: z.array(networkEvent).max(EVENTS_PENDING_MAX) }),
  z.object({
    read: z.object({
      ...eventRange(),
      limit: wholeNumber(1, REPORTS_PER_EVENT * EVENTS_LISTED_MAX),
      subjects: z.array(z.string()).max(2).readonly(),
    }),
  }),
])
type PeerRequest = z.output<typeof request>

const [requests, responses] = [jsonCodec(request), jsonCodec(z.array(networkEvent))]

export class HistoryRpc implements Disposable {
  readonly transport: MessageTransport
  readonly #context: Context
  readonly #store: EventStore
  readonly #unhandle: () => void
  readonly #limit = new EventLimit()

  constructor(context: Context, store: EventStore) {
    this.#context = context
    this.#store = store
    const limits = { messageBytesMax: MESSAGE_BYTES_MAX, handlersMax: 8 }
    this.transport = context.transport('events', limits)
    this.#unhandle = this.transport.handle(async (from, bytes, { signal }) => {
      const asked = requests.decode(bytes, 'request')
      if (asked === undefined) throw new UsageError('the request is malformed')
      return responses.encode(await this.#answer(from, asked, signal))
    })
  }

  /** The full nodes, and whether each is connected. None gets a connection only for events. */
  get fullNodes(): readonly { readonly node: NodeId; readonly isConnected: boolean }[] {
    const { authorities = [] } = this.#context.membership.status().network ?? {}
    const connected = new Set([this.transport.self, ...this.transport.peers()])
    return authorities.map((node) => ({ node, isConnected: connected.has(node) }))
  }

  /** Sends a request to a full node, which may be this one. */
  ask(node: NodeId, asked: PeerRequest, stopped: AbortSignal): Promise<NetworkEvent[]> {
    const limit = { clock: this.#context.clock, ms: REQUEST_MS_MAX, signal: stopped }
    return withTimeout(limit, async (signal) => {
      if (node === this.transport.self) return await this.#answer(node, asked, signal)
      const bytes = await this.transport.request(node, requests.encode(asked), { signal })
      const events = responses.decode(bytes, 'response')
      if (events === undefined) throw new NotReadyError(`the response of ${node} is malformed`)
      return events
    })
  }

  [Symbol.dispose](): void {
    this.#unhandle()
  }

  async #answer(from: NodeId, asked: PeerRequest, signal: AbortSignal): Promise<NetworkEvent[]> {
    const { clock, hasDiskFault } = this.#context
    if (!isFullNode(this.#context)) throw new NotReadyError('only full nodes keep the history')
    if ('read' in asked) return await unlessAborted(this.#store.read(asked.read, signal), signal)
    if (hasDiskFault?.(this.transport.self)) throw new NotReadyError('the disk has a fault')
    const events = this.#limit.admit(from, asked.add, clock.now())
    if (events.length > 0) await unlessAborted(this.#store.append(events, signal), signal)
    return []
  }
}
