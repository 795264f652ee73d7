import type { FabricTransport, TransportInit } from '@mycelium/fabric'
import type { Clock, KeyValueState, NodeId } from '@mycelium/interface'
import {
  createMemoryKeyValueStates,
  createMemoryTransports,
  type MemoryKeyValueStates,
  type MemoryTransports,
} from '@mycelium/interface/testing'
import {
  createMemoryLeases,
  type MemoryLeaseClient,
  type MemoryLeases,
} from '@mycelium/lease/testing'

/** The default of the fabric, which is larger than that of a transport in memory. */
const MESSAGE_BYTES_DEFAULT = 262_144

/**
 * Connects the nodes of a test network. A node that is online reaches the shared state, the grantor
 * of leases and the other nodes that are online. All nodes are offline at first.
 */
export class MemoryLinks implements AsyncDisposable {
  readonly #clock: Clock
  readonly #nodes: readonly NodeId[]
  readonly #online = new Set<NodeId>()
  readonly #states: MemoryKeyValueStates
  readonly #leases: MemoryLeases
  readonly #leaseClients = new Map<NodeId, MemoryLeaseClient>()
  readonly #transports = new Map<string, MemoryTransports>()

  constructor(clock: Clock, nodes: readonly NodeId[]) {
    this.#clock = clock
    this.#nodes = nodes
    const init = { clientsCount: nodes.length, disconnected: 'reject' } as const
    this.#states = createMemoryKeyValueStates({ clock }, init)
    this.#leases = createMemoryLeases({ clock })
    for (const node of nodes) this.setOnline(node, false)
  }

  isOnline(node: NodeId): boolean {
    return this.#online.has(node)
  }

  peersOf(node: NodeId): NodeId[] {
    return this.isOnline(node) ? [...this.#online].filter((other) => other !== node) : []
  }

  setOnline(node: NodeId, isOnline: boolean): void {
    if (isOnline) this.#online.add(node)
    else this.#online.delete(node)
    this.#states[isOnline ? 'connect' : 'disconnect'](this.#nodes.indexOf(node))
    this.#leaseClients.get(node)?.setConnected(isOnline)
    for (const transports of this.#transports.values()) this.#link(transports, node)
  }

  stateOf(node: NodeId): KeyValueState {
    return this.#elementOf(this.#states.states, node)
  }

  /** Returns a new client of the grantor, for one run of a node. The caller stops it. */
  openLeases(node: NodeId): MemoryLeaseClient['leases'] {
    const client = this.#leases.createClient(node)
    client.setConnected(this.isOnline(node))
    this.#leaseClients.set(node, client)
    return client.leases
  }

  /** Returns a node's end of a transport. The first node that asks for a name sets its limits. */
  transportOf(node: NodeId, name: string, init: TransportInit = {}): FabricTransport {
    const { versions = ['1.0'], ...limits } = init
    const { transports } = this.#transports.get(name) ?? this.#createTransports(name, limits)
    // SAFETY: a transport in memory is a whole event target, with `removeEventListener`.
    return Object.assign(this.#elementOf(transports, node) as FabricTransport, {
      protocols: versions.map((version) => `/mycelium/${name}/${version}`),
      versionOf: () => versions[0],
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#leases[Symbol.dispose]()
    await this.#states.stop()
  }

  #createTransports(name: string, limits: Omit<TransportInit, 'versions'>): MemoryTransports {
    const init = { messageBytesMax: MESSAGE_BYTES_DEFAULT, ...limits }
    const transports = createMemoryTransports({ clock: this.#clock }, this.#nodes, init)
    for (const node of this.#nodes) this.#link(transports, node)
    this.#transports.set(name, transports)
    return transports
  }

  #link(transports: MemoryTransports, node: NodeId): void {
    const peers = this.peersOf(node)
    for (const other of this.#nodes.filter((one) => one !== node))
      transports[peers.includes(other) ? 'connect' : 'disconnect'](node, other)
  }

  #elementOf<Element>(elements: readonly Element[], node: NodeId): Element {
    const element = elements[this.#nodes.indexOf(node)]
    if (element === undefined) throw new RangeError(`node must be of this network, got ${node}`)
    return element
  }
}
