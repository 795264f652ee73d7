import { randomBytes } from 'node:crypto'
import { ReconcileLoop } from '@mycelium/component'
import { type NewEvent, withNodeNames } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { EVENTS_PENDING_MAX, MESSAGE_CHARS_MAX } from '../../constants.ts'
import type { NetworkEvent } from '../../core/merge-events.ts'
import { type Context, namesIn } from '../context.ts'
import { networkEvent } from './commands.ts'
import type { HistoryRpc } from './peer-rpc.ts'

/** How long after a failed delivery the next one is tried. */
const RETRY_MS = 15_000

/** Keeps this node's newest events in memory, and sends each to every full node once. */
export class Outbox {
  readonly #context: Context
  readonly #rpc: HistoryRpc
  readonly #signal: AbortSignal
  readonly #loop: ReconcileLoop
  readonly #events: NetworkEvent[] = []
  /** The newest event that each full node has stored. */
  readonly #stored = new Map<NodeId, NetworkEvent | undefined>()

  constructor(context: Context, rpc: HistoryRpc, signal: AbortSignal) {
    this.#context = context
    this.#rpc = rpc
    this.#signal = signal
    const timing = { intervalMs: Infinity, retryMs: RETRY_MS, failureLevel: 'debug' } as const
    this.#loop = new ReconcileLoop(context, { name: 'events', signal, ...timing })
    rpc.transport.addEventListener('peer:up', () => this.#loop.wake(), { signal })
  }

  get events(): readonly NetworkEvent[] {
    return this.#events
  }

  /** Throws if the event is malformed. */
  add(event: NewEvent, agoMs = 0): void {
    const { clock, membership } = this.#context
    // A node that is removed loses its name, so names are written down now.
    const message = withNodeNames(event.message, namesIn(this.#context))
    const stamped = networkEvent.parse({
      ...event,
      id: randomBytes(9).toString('base64url'),
      at: Math.max(0, Math.round(clock.unixMs() - agoMs)),
      node: membership.node,
      message: message.slice(0, MESSAGE_CHARS_MAX).toWellFormed(),
    })
    if (this.#events.push(stamped) > EVENTS_PENDING_MAX) this.#events.shift()
    this.#loop.wake()
  }

  /** Sends events until the signal aborts. Never rejects. */
  run(): Promise<void> {
    return this.#loop.run(async () => {
      const connected = this.#rpc.fullNodes.filter(({ isConnected }) => isConnected)
      const sent = connected.map(({ node }) => this.#sendTo(node))
      await Promise.allSettled(sent)
      await Promise.all(sent)
    })
  }

  async #sendTo(node: NodeId): Promise<void> {
    const stored = this.#stored.get(node)
    const add = this.#events.slice(stored ? this.#events.indexOf(stored) + 1 : 0)
    if (add.length === 0) return
    await this.#rpc.ask(node, { add }, this.#signal)
    this.#stored.set(node, add.at(-1))
  }
}
