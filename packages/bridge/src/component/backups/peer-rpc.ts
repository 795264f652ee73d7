/** Leads streams and requests from a full node to the node that has a store, or to itself. */
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { type Links, type NodeContext, NotReadyError } from '@mycelium/component'
import { PeerChannel, PeerRequest } from '@mycelium/component/peers'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { advisedOf, messageOf } from '@mycelium/interface/errors'
import { ChannelStream } from '@mycelium/lan'
import * as z from 'zod'
import { label } from '../commands.ts'
import type { BridgeStore } from '../store.ts'
import { HostedStores, type StoreName, type StoreStatus } from './hosted-stores.ts'

/** The purpose of a stream's channel is this prefix and `BRIDGE/EXPORT`. */
const PREFIX = 'bridge-store/1/'

const request = z.object({
  type: z.enum(['create', 'check', 'status']),
  bridge: label,
  name: label,
  folder: z.string().optional(),
})
const response = z.object({
  status: z.object({ folder: z.string(), usedBytes: z.int() }).optional(),
  problem: z.string().optional(),
  remedy: z.string().optional(),
})

export const STORE_REQUESTS = new PeerRequest({
  name: 'bridge-stores',
  summary: 'create and check the backup store of a bridge',
  callers: 'full-nodes',
  request,
  response,
  limits: { messageBytesMax: 8_192 },
  // Counting the files of a store may wake a disk.
  timeoutMs: 30_000,
})

export const STORE_STREAMS = new PeerChannel({
  name: PREFIX,
  summary: 'read and add to the backup store of a bridge',
  callers: 'full-nodes',
})

type Request = z.output<typeof request>
type Deps = Links & NodeContext & { readonly store: BridgeStore }

export class Stores implements AsyncDisposable {
  readonly #deps: Deps
  readonly #hosted: HostedStores
  readonly #stopped = new AbortController()
  #serving: Promise<void> | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.#hosted = new HostedStores(deps)
  }

  start(): void {
    const [deps, { signal }] = [this.#deps, this.#stopped]
    const requests = STORE_REQUESTS.serve(deps, (asked, { signal }) =>
      this.#execute(asked, { signal }),
    )
    const streams = STORE_STREAMS.serve(deps, (channel) => this.#serve(channel), signal)
    this.#serving = streams.finally(() => requests[Symbol.dispose]())
  }

  /** Resolves to the status if that was asked for. Rejects with `ERR_NODE_NOT_READY`. */
  async ask(node: NodeId, asked: Request, given: AbortOptions): Promise<StoreStatus | undefined> {
    const answer = STORE_REQUESTS.ask(this.#deps, node, asked, given)
    const { status, problem, remedy } = await answer.catch((cause: unknown) => {
      given.signal?.throwIfAborted()
      throw new NotReadyError('the node of the store does not respond', { cause })
    })
    if (problem !== undefined) throw new NotReadyError({ message: problem, remedy })
    return status
  }

  async connect(node: NodeId, named: StoreName, options: AbortOptions): Promise<Duplex> {
    const { channels, membership } = this.#deps
    if (node === membership.node) return this.#hosted.connect(named)
    const channel = await channels.open(node, `${PREFIX}${named.bridge}/${named.name}`, options)
    const stream = new ChannelStream(channel).on('error', () => {}) // `close` follows
    await once(stream, 'connect', options).catch((error: unknown) => {
      stream.destroy()
      throw error
    })
    return stream
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new NotReadyError('the node is stopping'))
    await this.#serving
    await this.#hosted[Symbol.asyncDispose]()
  }

  async #execute(asked: Request, options: AbortOptions): Promise<z.output<typeof response>> {
    const hosted = this.#hosted
    try {
      if (asked.type === 'status') return { status: await hosted.status(asked, options) }
      await (asked.type === 'create'
        ? hosted.create(asked, asked.folder, options)
        : hosted.check(asked, options))
      return {}
    } catch (error) {
      return { problem: messageOf(error), remedy: advisedOf(error).remedy }
    }
  }

  #serve(channel: BulkChannel): void {
    const [bridge = '', name = ''] = channel.purpose.slice(PREFIX.length).split('/')
    const stream = this.#hosted.connect({ bridge, name })
    if (stream.destroyed) throw new NotReadyError('the store has too many connections')
    new ChannelStream(channel).leadTo(stream)
  }
}
