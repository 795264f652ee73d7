/** The requests with which members add to the history of a full node, and read it. */
import { isFullNode, NotReadyError, wholeNumber } from '@mycelium/component'
import { PeerRequest } from '@mycelium/component/peers'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import * as z from 'zod'
import { EVENTS_LISTED_MAX, EVENTS_PENDING_MAX } from '../../constants.ts'
import { EventLimit } from '../../core/event-limit.ts'
import type { NetworkEvent } from '../../core/merge-events.ts'
import type { Context } from '../context.ts'
import { eventRange, networkEvent } from './commands.ts'
import type { EventStore } from './store.ts'

/** About how many reports one event can have: one of each voter, or of its host and gateways. */
export const REPORTS_PER_EVENT = 5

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
type Request = z.output<typeof request>

export const HISTORY = new PeerRequest({
  name: 'events',
  summary: 'read the history of the network, and add events to it',
  callers: 'members',
  request,
  response: z.array(networkEvent),
  limits: { messageBytesMax: 4 * 2 ** 20, handlersMax: 8 },
  timeoutMs: 5_000,
})

export class HistoryRpc implements Disposable {
  readonly transport: MessageTransport
  readonly #context: Context
  readonly #store: EventStore
  readonly #served: Disposable
  readonly #limit = new EventLimit()

  constructor(context: Context, store: EventStore) {
    this.#context = context
    this.#store = store
    this.transport = HISTORY.transportOf(context)
    this.#served = HISTORY.serve(context, (asked, { from, signal }) =>
      this.#answer(from, asked, signal),
    )
  }

  /** The full nodes, and whether each is connected. None gets a connection only for events. */
  get fullNodes(): readonly { readonly node: NodeId; readonly isConnected: boolean }[] {
    const { authorities = [] } = this.#context.membership.status().network ?? {}
    const connected = new Set([this.transport.self, ...this.transport.peers()])
    return authorities.map((node) => ({ node, isConnected: connected.has(node) }))
  }

  /** Sends a request to a full node, which may be this one. */
  ask(node: NodeId, asked: Request, signal: AbortSignal): Promise<NetworkEvent[]> {
    return HISTORY.ask(this.#context, node, asked, { signal })
  }

  [Symbol.dispose](): void {
    this.#served[Symbol.dispose]()
  }

  async #answer(from: NodeId, asked: Request, signal: AbortSignal): Promise<NetworkEvent[]> {
    const { clock, hasDiskFault } = this.#context
    if (!isFullNode(this.#context)) throw new NotReadyError('only full nodes keep the history')
    if ('read' in asked) return await unlessAborted(this.#store.read(asked.read, signal), signal)
    if (hasDiskFault?.(this.transport.self)) throw new NotReadyError('the disk has a fault')
    const events = this.#limit.admit(from, asked.add, clock.now())
    if (events.length > 0) await unlessAborted(this.#store.append(events, signal), signal)
    return []
  }
}
