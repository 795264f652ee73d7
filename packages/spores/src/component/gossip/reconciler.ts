/** Keeps this node's entry, the stored addresses and the fabric's links in step with the gossip. */
import { type DiscoveredNode, type NodeContext, ReconcileLoop } from '@mycelium/component'
import { publicKeyIn } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { AHEAD_MS_MAX, type NodeState } from '../../core/discovery/gossip-model.ts'
import { Gossip, type GossipFabric } from '../../discovery/gossip.ts'
import { addressesIn, joinAddresses, type NodeAddresses } from './address-wire.ts'
import { OlderPeers } from './peer-rpc.ts'
import type { GossipConfig } from './settings.ts'
import type { AddressStore } from './store.ts'

/** How often this node's addresses and role, and the partners of its components, are polled. */
const POLL_INTERVAL_MS = 5_000
/** How many stored nodes without an entry are dialled in a partial mesh, in case it has split. */
const STRAYS_MAX = 2

type LinkLimit = Parameters<NonNullable<GossipFabric['limitLinks']>>[0]

export class GossipReconciler implements Disposable {
  readonly gossip: Gossip
  readonly #context: NodeContext
  readonly #store: AddressStore
  readonly #older: OlderPeers
  readonly #stopped = new AbortController()
  readonly #logged = new Map<NodeId, NodeState>()
  #limit: LinkLimit

  constructor(context: NodeContext, store: AddressStore, config: GossipConfig) {
    const { clock, random, logger, signer, membership, audit } = context
    const { network } = membership.status()
    if (network === undefined) throw new TypeError('membership must be of a network')
    const { signal } = this.#stopped
    this.#context = context
    this.#store = store
    const transport = context.transport('gossip')
    // This listener comes first, so that the first peer already gets this node's addresses.
    transport.addEventListener('peer:up', () => this.#announce(), { signal })
    const fabric: GossipFabric = {
      learn: (node) => this.#dialEntry(node),
      limitLinks: (limit) => this.#limitLinks(limit),
    }
    const isMember = (node: NodeId): boolean => this.#isMember(node)
    this.gossip = new Gossip(
      { clock, random, logger, signer, transport, fabric, isMember },
      { network: network.id, meshNodesMax: config.meshNodes },
    )
    this.#older = new OlderPeers(
      {
        ...context,
        all: () => [addressesIn(this.gossip.own), ...store.all],
        told: (one) => this.#told(one),
        refused: (node) =>
          audit.append({ event: 'peers:refused', node, reason: 'malformed addresses' }),
      },
      signal,
    )
    this.gossip.addEventListener('change', ({ detail }) => this.#changed(detail.node), { signal })
    membership.addEventListener('member:revoked', ({ detail }) => this.#forget(detail.node), {
      signal,
    })
    this.#dialStored()
  }

  get nodes(): readonly DiscoveredNode[] {
    const nodes = new Map<NodeId, DiscoveredNode>(this.#store.all.map((one) => [one.node, one]))
    for (const entry of this.gossip.entries) {
      const { node } = entry
      const state = this.gossip.stateOf(node)
      const { addresses } = nodes.get(node) ?? addressesIn(entry)
      nodes.set(node, { node, addresses, ...(state && { state }) })
    }
    nodes.delete(this.#context.membership.node)
    return [...nodes.values()]
  }

  /** Starts polling. The fabric must be listening. */
  start(): void {
    const init = { name: 'gossip', signal: this.#stopped.signal, intervalMs: POLL_INTERVAL_MS }
    void new ReconcileLoop(this.#context, init).run(() => {
      this.#announce()
      if (this.#limit !== undefined) this.#limitLinks(this.#limit)
    })
  }

  [Symbol.dispose](): void {
    this.#stopped.abort()
    this.gossip[Symbol.dispose]()
  }

  #announce(): void {
    const { fabric, membership, mesh } = this.#context
    const { nodeType = '' } = membership.status().network?.certificate ?? {}
    this.gossip.announce({ addresses: fabric.addresses, nodeType, isHub: mesh?.isVoter() === true })
  }

  /** Dials the stored addresses, and those that this node was given when it joined. */
  #dialStored(): void {
    const given = new Map(this.#context.membership.peers().map((one) => [one.node, one.addresses]))
    for (const node of new Set([...this.#store.all.map((one) => one.node), ...given.keys()])) {
      const id = node as NodeId
      if (!this.#isMember(id)) this.#store.delete(id)
      else this.#dial(id, joinAddresses(this.#store.get(id)?.addresses ?? [], given.get(id) ?? []))
    }
  }

  #dialEntry(node: NodeId): void {
    const entry = this.gossip.entryOf(node)
    if (entry === undefined) return
    // After a restart the gossip knows nothing yet, so it also accepts an outdated seed file.
    const isOutdated = entry.version < (this.#store.get(node)?.version ?? 0)
    if (isOutdated && this.gossip.stateOf(node) !== 'alive') return
    this.#dial(node, addressesIn(entry).addresses)
  }

  #dial(node: NodeId, addresses: readonly string[]): void {
    try {
      if (addresses.length > 0) this.#context.fabric.learn(node, addresses)
    } catch (error) {
      this.#context.logger.log('warn', 'the addresses of a member are invalid', { node, error })
    }
  }

  #changed(node: NodeId): void {
    const entry = this.gossip.entryOf(node)
    const state = this.gossip.stateOf(node)
    if (entry !== this.gossip.own) this.#log(node, state)
    if (entry === undefined || state !== 'alive') return
    const one = addressesIn(entry)
    if (entry === this.gossip.own || this.#store.set(one)) this.#older.tell(one)
  }

  #log(node: NodeId, state: NodeState | undefined): void {
    if (state === undefined) return void this.#logged.delete(node)
    if (state === this.#logged.get(node)) return
    this.#logged.set(node, state)
    this.#context.logger.log('info', `member ${state}`, { node })
  }

  /** Takes unsigned addresses from a node of an older release. They never replace signed ones. */
  #told(one: NodeAddresses): void {
    const { node, version, addresses } = one
    if (this.gossip.stateOf(node) === 'alive' || !this.#isMember(node)) return
    if (version > this.#context.clock.unixMs() + AHEAD_MS_MAX) return
    if (version <= (this.#store.get(node)?.version ?? -1) || !this.#store.set(one)) return
    this.#dial(node, addresses)
    this.#older.tell(one)
  }

  #forget(node: NodeId | undefined): void {
    if (node === undefined) return
    this.gossip.forget(node)
    this.#store.delete(node)
  }

  #isMember(node: NodeId): boolean {
    const key = publicKeyIn(node)
    return key !== undefined && this.#context.membership.state?.isNodeRevoked(key) !== true
  }

  #limitLinks(limit: LinkLimit): void {
    const { mesh } = this.#context
    this.#limit = limit
    if (limit === undefined) return mesh?.limitLinks?.(undefined)
    const keep = [...limit.keep, ...this.#olderNodes(), ...this.#strays()]
    mesh?.limitLinks?.({ ...limit, keep: [...keep, ...mesh.partners()] })
  }

  /**
   * Returns the nodes that may run an older release and need a link. Without an entry, such a node
   * is reachable only while it is connected, and cannot announce that it votes.
   */
  #olderNodes(): readonly NodeId[] {
    const { authorities = [] } = this.#context.membership.status().network ?? {}
    return [...this.#older.peers, ...authorities.filter((node) => !this.gossip.entryOf(node))]
  }

  /** Returns the stored nodes without an entry that follow this one in the order of ids. */
  #strays(): readonly NodeId[] {
    const self = this.#context.membership.node
    const strays = this.#store.all
      .map(({ node }) => node)
      .filter((node) => !this.gossip.entryOf(node))
    strays.sort()
    return [...strays.filter((node) => node > self), ...strays].slice(0, STRAYS_MAX)
  }
}
