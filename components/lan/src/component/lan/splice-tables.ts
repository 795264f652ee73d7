/** Copies the tables of spliced connections between gateways. */
import { addAbortListener } from 'node:events'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import { SPLICE_BYTES, SPLICES_MAX, type Splicing } from '@mycelium/gateway'
import type { BulkChannel, Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { withTimeout } from '@mycelium/interface/system'

/** The channel purpose. It does not begin with `vm/`, so VM host processes cannot open it. */
const PURPOSE = 'splices/1'
const MESSAGE_BYTES = 1_024 * SPLICE_BYTES
const TRANSFER_MS_MAX = 10_000
/** The shortest pause between requests to one gateway, since a guest can provoke them. */
const PAUSE_MS = 500
/** The pause is at least this many times as long as the last transfer took. */
const PAUSE_FACTOR = 10
const PAUSE_MS_MAX = 5_000
/** The longest pause. It repairs what this gateway has missed without noticing. */
const REFRESH_MS = 60_000

export const SPLICE_TABLES = new PeerChannel({
  name: PURPOSE,
  summary: 'fetch the table of connections, if both are gateways of a VM with names',
  callers: 'members',
})

interface Deps extends PeerChannelDeps {
  readonly clock: Clock
}

interface Peer {
  /** The situation in which its table was last fetched. */
  situation?: string
  /** The earliest time of the next request. */
  dueAt: MonotonicMs
}

/**
 * Gateways learn connections from the guests. This class fetches those that were opened while this
 * gateway was down or cut off, and answers the same request of the others.
 */
export class SpliceTables implements AsyncDisposable {
  readonly #deps: Deps
  readonly #splicing: Splicing
  readonly #stopped = new AbortController()
  readonly #tasks = new Set<Promise<void>>()
  readonly #answering = new Set<NodeId>()
  #peers = new Map<NodeId, Peer>()

  constructor(deps: Deps, splicing: Splicing) {
    this.#deps = deps
    this.#splicing = splicing
    this.#start(SPLICE_TABLES.serve(deps, (channel) => this.#serve(channel), this.#stopped.signal))
  }

  /**
   * Starts the requests that are due. Call it a few times a second.
   * @param gateways - the other gateways of the VMs with names
   * @param reached - those of the VMs whose hosts are connected to this gateway
   */
  reconcile(gateways: readonly NodeId[], reached: readonly string[]): void {
    const now = this.#deps.clock.now()
    const situation = [this.#splicing.stats.missed, ...reached].join()
    this.#peers = new Map(gateways.map((node) => [node, this.#peers.get(node) ?? { dueAt: now }]))
    for (const [node, peer] of this.#peers) {
      if (now >= peer.dueAt + (peer.situation === situation ? REFRESH_MS : 0))
        this.#start(this.#fetch(node, peer, situation))
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('no names are routed here any more'))
    await Promise.all(this.#tasks)
  }

  #start(work: Promise<void>): void {
    const failed = (error: unknown): void =>
      this.#deps.logger.log('debug', 'spliced connections not copied', { error: String(error) })
    const task = work.catch(failed).finally(() => this.#tasks.delete(task))
    this.#tasks.add(task)
  }

  async #fetch(node: NodeId, peer: Peer, situation: string): Promise<void> {
    const { channels, clock } = this.#deps
    const askedAt = clock.now()
    const receive = async (channel: BulkChannel): Promise<void> => {
      let room = SPLICES_MAX * SPLICE_BYTES
      for await (const { bytes } of channel.receive()) {
        room -= bytes.length
        if (room < 0) throw new RangeError(`a table has at most ${SPLICES_MAX} connections`)
        this.#splicing.importTable(bytes, askedAt)
      }
    }
    peer.dueAt = Infinity
    try {
      await this.#transfer((signal) => channels.open(node, PURPOSE, { signal }), receive)
      peer.situation = situation
    } finally {
      const pauseMs = Math.max(PAUSE_MS, PAUSE_FACTOR * (clock.now() - askedAt))
      peer.dueAt = clock.now() + Math.min(pauseMs, PAUSE_MS_MAX)
    }
  }

  #serve(channel: BulkChannel): void {
    if (!this.#peers.has(channel.remote) || this.#answering.has(channel.remote))
      throw new Error('only gateways of VMs with names get the table, one at a time')
    this.#start(this.#answer(channel))
  }

  async #answer(channel: BulkChannel): Promise<void> {
    const send = async (): Promise<void> => {
      const table = this.#splicing.exportTable()
      for (let at = 0; at < table.length; at += MESSAGE_BYTES)
        await channel.send(table.subarray(at, at + MESSAGE_BYTES))
    }
    this.#answering.add(channel.remote)
    await this.#transfer(async () => channel, send).finally(() =>
      this.#answering.delete(channel.remote),
    )
  }

  /** Uses a channel for a limited time, and then ends it. */
  async #transfer(
    open: (signal: AbortSignal) => Promise<BulkChannel>,
    use: (channel: BulkChannel) => Promise<void>,
  ): Promise<void> {
    const limit = { clock: this.#deps.clock, ms: TRANSFER_MS_MAX, signal: this.#stopped.signal }
    await withTimeout(limit, async (signal) => {
      const channel = await open(signal)
      using _ = addAbortListener(signal, () => channel.abort(errorOf(signal.reason)))
      try {
        signal.throwIfAborted()
        await use(channel)
        await channel.close({ signal })
      } catch (error) {
        channel.abort(errorOf(error))
        throw error
      }
    })
  }
}
