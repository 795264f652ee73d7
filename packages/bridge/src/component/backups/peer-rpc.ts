/** Leads streams and requests from a full node to the node that has a store, or to itself. */
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { ForbiddenError, type Links, type NodeContext, NotReadyError } from '@mycelium/component'
import type { AbortOptions, BulkChannel, MessageTransport, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { withTimeout } from '@mycelium/interface/system'
import { ChannelStream } from '@mycelium/vms'
import * as z from 'zod'
import { label } from '../commands.ts'
import type { BridgeStore } from '../store.ts'
import { HostedStores, type StoreName, type StoreStatus } from './hosted-stores.ts'

/** The purpose of a stream's channel is this prefix and `BRIDGE/EXPORT`. */
const PREFIX = 'bridge-store/1/'
const MESSAGE_BYTES_MAX = 8_192
/** The time limit of a request. Counting the files of a store may wake a disk. */
const REQUEST_MS_MAX = 30_000

const request = z.object({
  type: z.enum(['create', 'check', 'status']),
  bridge: label,
  name: label,
  folder: z.string().optional(),
})
const response = z.object({
  status: z.object({ folder: z.string(), usedBytes: z.int() }).optional(),
  problem: z.string().optional(),
})

const encode = (value: object): Uint8Array => Buffer.from(JSON.stringify(value))
const decode = (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString())

type Request = z.output<typeof request>
type Deps = Links & NodeContext & { readonly store: BridgeStore }

export class Stores implements AsyncDisposable {
  readonly #deps: Deps
  readonly #hosted: HostedStores
  readonly #transport: MessageTransport
  readonly #stopped = new AbortController()
  #serving: Promise<void> | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.#hosted = new HostedStores(deps)
    this.#transport = deps.transport('bridge-stores', { messageBytesMax: MESSAGE_BYTES_MAX })
  }

  start(): void {
    const unregister = this.#transport.handle(async (from, bytes, options) => {
      this.#admit(from)
      return encode(await this.#execute(request.parse(decode(bytes)), options))
    })
    this.#serving = this.#accept().finally(unregister)
  }

  /** Resolves to the status if that was asked for. Rejects with `ERR_NODE_NOT_READY`. */
  async ask(node: NodeId, asked: Request, given: AbortOptions): Promise<StoreStatus | undefined> {
    const { clock, membership } = this.#deps
    const limit = { clock, ms: REQUEST_MS_MAX, ...(given.signal && { signal: given.signal }) }
    const { status, problem } = await withTimeout(limit, async (signal) =>
      node === membership.node
        ? await this.#execute(asked, { signal })
        : response.parse(decode(await this.#transport.request(node, encode(asked), { signal }))),
    ).catch((cause: unknown) => {
      given.signal?.throwIfAborted()
      throw new NotReadyError('the node of the store does not respond', { cause })
    })
    if (problem !== undefined) throw new NotReadyError(problem)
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

  #admit(node: NodeId): void {
    if (!this.#deps.membership.status().network?.authorities.includes(node))
      throw new ForbiddenError('only full nodes may use a backup store')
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
      return { problem: messageOf(error) }
    }
  }

  async #accept(): Promise<void> {
    const [{ channels, logger }, { signal }] = [this.#deps, this.#stopped]
    try {
      for await (const channel of channels.accept(PREFIX, { signal })) this.#serve(channel)
    } catch (error) {
      if (!signal.aborted) logger.log('error', 'backup stores are not served', { error })
    }
  }

  #serve(channel: BulkChannel): void {
    const [bridge = '', name = ''] = channel.purpose.slice(PREFIX.length).split('/')
    try {
      this.#admit(channel.remote)
      const stream = this.#hosted.connect({ bridge, name })
      if (stream.destroyed) throw new NotReadyError('the store has too many connections')
      new ChannelStream(channel).leadTo(stream)
    } catch (error) {
      channel.abort(error as Error)
    }
  }
}
