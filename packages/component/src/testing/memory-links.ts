import { setMaxListeners } from 'node:events'
import type { FabricTransport, TransportInit } from '@mycelium/fabric'
import type {
  BulkChannelProvider,
  Clock,
  FencingLeases,
  KeyValueState,
  NodeId,
} from '@mycelium/interface'
import {
  createMemoryKeyValueStates,
  createMemoryTransports,
  type MemoryKeyValueStates,
  type MemoryTransports,
} from '@mycelium/interface/testing'
import { createMemoryLeases, type MemoryLeases } from '@mycelium/lease/testing'
import { NotReadyError } from '../errors.ts'
import { MemoryChannels } from './memory-channels.ts'
import { RunTransport } from './run-transport.ts'

/** The default of the fabric, which is larger than that of a transport in memory. */
const MESSAGE_BYTES_DEFAULT = 262_144
/** Each start of a node takes a client of the state, and their number is fixed in advance. */
const STARTS_MAX = 1_024

/** What one run of a node has of the network. */
export interface Connection {
  readonly state: KeyValueState
  readonly leases: FencingLeases
  readonly channels: BulkChannelProvider
  /** Aborts when the connection is closed. */
  readonly ended: AbortSignal
  /** @throws {TypeError} if another component of this node has used the name, as a fabric does */
  transport(component: string, name: string, init?: TransportInit): FabricTransport
  setOnline(isOnline: boolean): void
  /** Ends it for good. Pending calls reject, and its leases are left to expire. */
  close(): Promise<void>
}

/**
 * Connects the nodes of a test network. A node that is online reaches the shared state, the grantor
 * of leases and the other nodes that are online.
 */
export class MemoryLinks implements AsyncDisposable {
  readonly #clock: Clock
  readonly #nodes: readonly NodeId[]
  readonly #online = new Set<NodeId>()
  readonly #states: MemoryKeyValueStates
  readonly #leases: MemoryLeases
  readonly #channels: MemoryChannels
  readonly #transports = new Map<string, MemoryTransports>()
  #starts = 0

  constructor(clock: Clock, nodes: readonly NodeId[]) {
    this.#clock = clock
    this.#nodes = nodes
    const init = { clientsCount: STARTS_MAX, disconnected: 'reject' } as const
    this.#states = createMemoryKeyValueStates({ clock }, init)
    this.#channels = new MemoryChannels(clock, (node) => this.isOnline(node))
    this.#leases = createMemoryLeases({ clock })
  }

  isOnline(node: NodeId): boolean {
    return this.#online.has(node)
  }

  peersOf(node: NodeId): NodeId[] {
    return this.isOnline(node) ? [...this.#online].filter((other) => other !== node) : []
  }

  /** Brings a node online. Its former connection must have been closed. */
  open(node: NodeId): Connection {
    const index = this.#starts++
    const state = this.#states.states[index]
    if (!state) throw new RangeError(`a test network starts nodes at most ${STARTS_MAX} times`)
    const client = this.#leases.createClient(node)
    const closed = new AbortController()
    setMaxListeners(0, closed.signal)
    const setOnline = (isOnline: boolean): void => {
      if (closed.signal.aborted) return
      this.#online[isOnline ? 'add' : 'delete'](node)
      this.#states[isOnline ? 'connect' : 'disconnect'](index)
      client.setConnected(isOnline)
      if (!isOnline) this.#channels.cutOff(node)
      for (const transports of this.#transports.values()) this.#link(transports, node)
    }
    setOnline(true)
    return {
      state,
      leases: client.leases,
      channels: this.#channels.providerOf(node, closed.signal),
      ended: closed.signal,
      transport: this.#transportsOf(node, closed.signal),
      setOnline,
      close: async () => {
        setOnline(false)
        closed.abort(new NotReadyError('this test node has been killed', { fix: 'start it' }))
        this.#states.close(index)
        await client.leases.stop()
      },
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#leases[Symbol.dispose]()
    await this.#states.stop()
  }

  /** The first node that asks for a name sets the limits of that transport. */
  #transportsOf(node: NodeId, ended: AbortSignal): Connection['transport'] {
    const opened = new Map<string, { owner: string; transport: FabricTransport }>()
    return (owner, name, { versions = ['1.0'], ...limits } = {}) => {
      const known = opened.get(name)
      if (known?.owner === owner) return known.transport
      if (known) throw new TypeError(`name must be new, got ${name}`)
      const { transports } = this.#transports.get(name) ?? this.#createTransports(name, limits)
      const inner = transports.find(({ self }) => self === node)
      if (!inner) throw new RangeError(`node must be of this network, got ${node}`)
      const transport = new RunTransport(inner, { name, versions, ended })
      opened.set(name, { owner, transport })
      return transport
    }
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
}
