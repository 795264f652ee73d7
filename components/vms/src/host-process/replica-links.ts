import type {
  BulkChannel,
  BulkChannelProvider,
  Bytes,
  Clock,
  MessageTransportEvents,
  NodeId,
} from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import type { LeaderSource, LeaseTransport } from '@mycelium/spores'
import { LEASE_MESSAGE_BYTES_MAX } from '@mycelium/spores/component'
import { PersistentChannels } from './persistent-channels.ts'

/** The delay before the next voter is tried. A new leader announces itself within a heartbeat. */
const SEARCH_MS = 50

export interface ReplicaLinksDeps {
  readonly clock: Clock
  /** The channels to daemons. */
  readonly channels: BulkChannelProvider
}

export interface ReplicaLinksInit {
  /** The name of the lease holder, a delegate of the form `<node>/<vm>`. */
  readonly self: NodeId
  readonly purpose: string
}

/**
 * Connects a VM's host process to all voters, so that it can renew its lease without its own
 * daemon. It finds the leader by trying the voters in turn, unless a new leader welcomes it first.
 */
export class ReplicaLinks
  extends TypedTarget<MessageTransportEvents>
  implements LeaseTransport, LeaderSource, AsyncDisposable
{
  readonly self: NodeId
  readonly messageBytesMax: number = LEASE_MESSAGE_BYTES_MAX
  readonly #clock: Clock
  readonly #links: PersistentChannels
  readonly #up = new Map<NodeId, BulkChannel>()
  readonly #followers = new Set<(leader: NodeId) => void>()
  #leader: NodeId | undefined
  #cancelSearch: (() => void) | undefined

  constructor(deps: ReplicaLinksDeps, { self, purpose }: ReplicaLinksInit) {
    super()
    this.#clock = deps.clock
    this.self = self
    this.#links = new PersistentChannels(deps, {
      purpose,
      serve: (channel) => this.#serve(channel),
    })
  }

  setVoters(nodes: readonly NodeId[]): void {
    this.#links.setNodes(nodes)
  }

  // ---- transport

  peers(): readonly NodeId[] {
    return [...this.#up.keys()]
  }

  /** Sends without confirmation. The lease protocol detects lost messages by its counters. */
  send(to: NodeId, message: Bytes): boolean {
    const channel = this.#up.get(to)
    channel?.send(message, { priority: 'control' }).catch(() => {})
    return channel !== undefined
  }

  // ---- leader

  get leader(): NodeId | undefined {
    return this.#leader
  }

  follow(listener: (leader: NodeId) => void): () => void {
    this.#followers.add(listener)
    this.#search()
    return () => void this.#followers.delete(listener)
  }

  voters(): readonly NodeId[] {
    return this.peers()
  }

  refused(node: NodeId, leader: NodeId | undefined): void {
    if (leader !== undefined && this.peers().includes(leader)) this.#believe(leader)
    else this.failed(node)
  }

  failed(node: NodeId): void {
    if (this.#leader !== undefined && this.#leader !== node) return
    this.#leader = undefined
    this.#cancelSearch ??= this.#clock.schedule(this.#clock.now() + SEARCH_MS, () => {
      this.#cancelSearch = undefined
      this.#search(node)
    })
  }

  #believe(leader: NodeId): void {
    this.#leader = leader
    for (const follower of [...this.#followers]) follower(leader)
  }

  /** Tries the voter after the one that was tried last. */
  #search(after?: NodeId): void {
    if (this.#leader !== undefined || this.#followers.size === 0) return
    const up = this.peers()
    const next = up[(after === undefined ? 0 : up.indexOf(after) + 1) % up.length]
    if (next !== undefined) this.#believe(next)
  }

  // ---- channels

  async #serve(channel: BulkChannel): Promise<void> {
    const { remote: node } = channel
    this.#up.set(node, channel)
    this.emit('peer:up', { peer: node })
    this.#search()
    try {
      for await (const { bytes } of channel.receive()) {
        this.emit('message', { from: node, message: bytes })
      }
    } finally {
      // A node that was removed and added again may already have a new channel.
      if (this.#up.get(node) === channel) this.#lost(node)
    }
  }

  #lost(node: NodeId): void {
    this.#up.delete(node)
    if (this.#leader === node) this.failed(node)
    this.emit('peer:down', { peer: node })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#links[Symbol.asyncDispose]()
    this.#cancelSearch?.() // closing the leader's channel starts a search
  }
}
