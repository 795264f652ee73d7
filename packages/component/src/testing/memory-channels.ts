import { addAbortListener } from 'node:events'
import {
  type BulkChannel,
  type BulkChannelProvider,
  BulkRefusedError,
  BulkUnreachableError,
  type Clock,
  type NodeId,
} from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { createMemoryChannelPair, type MemoryChannelPair } from '@mycelium/interface/testing'

/** The contract's limit of the channels that wait for one listener. */
const BACKLOG_MAX = 16
const SIZES = { messageBytesMax: 2 ** 20, bufferBytesMax: 2 ** 24 }

interface Listener {
  readonly node: NodeId
  readonly prefix: string
  readonly backlog: BulkChannel[]
  wake(): void
}

/** The channels between the nodes of a test network. */
export class MemoryChannels {
  readonly #clock: Clock
  readonly #isOnline: (node: NodeId) => boolean
  readonly #listeners = new Set<Listener>()
  readonly #pairs = new Set<MemoryChannelPair>()

  constructor(clock: Clock, isOnline: (node: NodeId) => boolean) {
    this.#clock = clock
    this.#isOnline = isOnline
  }

  /** Returns the channels of one run of a node. They are lost when `ended` aborts. */
  providerOf(node: NodeId, ended: AbortSignal): BulkChannelProvider {
    ended.addEventListener('abort', () => this.#lose((ends) => ends.includes(node)))
    return {
      open: async (remote, purpose, options) => {
        options?.signal?.throwIfAborted()
        if (ended.aborted) throw new BulkUnreachableError(remote, 'this node has been killed')
        return this.#open({ opener: node, acceptor: remote }, purpose)
      },
      accept: (prefix, options) => this.#accept(node, prefix, { ...options, ended }),
    }
  }

  /** Loses the channels between a node and all others. */
  cutOff(node: NodeId): void {
    this.#lose((ends) => ends.includes(node) && ends.some((end) => end !== node))
  }

  #lose(matches: (ends: readonly NodeId[]) => boolean): void {
    for (const pair of this.#pairs)
      if (matches([pair.opener.local, pair.opener.remote])) pair.lose()
  }

  #open(ends: Readonly<Record<'opener' | 'acceptor', NodeId>>, purpose: string): BulkChannel {
    const { opener, acceptor } = ends
    if (opener !== acceptor && ![opener, acceptor].every(this.#isOnline))
      throw new BulkUnreachableError(acceptor, 'no link leads there')
    const [listener] = [...this.#listeners]
      .filter(({ node, prefix }) => node === acceptor && purpose.startsWith(prefix))
      .sort((one, other) => other.prefix.length - one.prefix.length)
    if (!listener) throw new BulkRefusedError(acceptor, purpose, 'nothing accepts it')
    if (listener.backlog.length >= BACKLOG_MAX)
      throw new BulkRefusedError(acceptor, purpose, 'the backlog is full')
    const now = (): number => this.#clock.now()
    const pair = createMemoryChannelPair({ ...ends, ...SIZES, purpose, now })
    const both = [pair.opener, pair.acceptor]
    this.#pairs.add(pair)
    for (const end of both) {
      end.addEventListener('closed', () => {
        if (both.every(({ state }) => state === 'closed')) this.#pairs.delete(pair)
      })
    }
    listener.backlog.push(pair.acceptor)
    listener.wake()
    return pair.opener
  }

  async *#accept(
    node: NodeId,
    prefix: string,
    { signal, ended }: { readonly signal?: AbortSignal | undefined; readonly ended: AbortSignal },
  ): AsyncGenerator<BulkChannel> {
    const listener: Listener = { node, prefix, backlog: [], wake: () => {} }
    const end = (): void => {
      this.#listeners.delete(listener)
      listener.wake()
    }
    this.#listeners.add(listener)
    using _ = addAbortListener(ended, end)
    try {
      while (!ended.aborted) {
        signal?.throwIfAborted()
        const channel = listener.backlog.shift()
        if (channel) yield channel
        else await unlessAborted(new Promise<void>((wake) => (listener.wake = wake)), signal)
      }
    } finally {
      end()
      for (const channel of listener.backlog) channel.abort(new Error('nothing accepts it'))
    }
  }
}
