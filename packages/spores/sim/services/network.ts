/** Three nodes with the real `createDiscovery`, on in-memory tiers that can fail. */
import { createCrypto, createSigner, networkIdOf, nodeIdOf } from '@mycelium/identity'
import type { KeyValueState, MessageTransport, NodeId, Place } from '@mycelium/interface'
import {
  createMemoryKeyValueStates,
  createMemoryPlace,
  createMemoryTransports,
  type MemoryKeyValueStates,
  type MemoryTransports,
} from '@mycelium/interface/testing'
import type { World } from '@mycelium/simulator'
import type { MembersView } from '../../src/core/protocol/model.ts'
import type { Discovery, Service } from '../../src/discovery/discovery-types.ts'
import { createDiscovery } from '../../src/discovery/discovery.ts'

const SIGNERS = [1, 2, 3].map((fill) => createSigner(new Uint8Array(32).fill(fill)))
const IDS = SIGNERS.map(({ publicKey }) => nodeIdOf(publicKey))
const NETWORK = networkIdOf(createCrypto(), new Uint8Array(32))
const VIEW = { group: '0.0123456789abcdef', revision: 1n } as MembersView

export interface ServiceNode {
  readonly index: number
  readonly id: NodeId
  readonly discovery: Discovery
  readonly web: Service
  /** The endpoint of each instance that it has registered. */
  readonly instances: Map<string, string>
  /** False while it reaches no other node and no tier. */
  isUp: boolean
}

export class ServiceNetwork {
  readonly world: World
  readonly nodes: readonly ServiceNode[]
  readonly files: Map<string, Uint8Array> = new Map()
  readonly revoked: Set<NodeId> = new Set()
  /** A client of the shared state that always reaches it. */
  readonly state: KeyValueState
  hasMajority = true
  writesCount = 0
  readonly #group: MemoryKeyValueStates
  readonly #links: MemoryTransports

  constructor(world: World) {
    this.world = world
    this.#group = createMemoryKeyValueStates(world, { clientsCount: IDS.length + 1 })
    this.#links = createMemoryTransports(world, IDS)
    this.state = this.#group.states[IDS.length] as KeyValueState
    this.nodes = SIGNERS.map((signer, index) => {
      const id = IDS[index] as NodeId
      const transport = () => this.#links.transports[index] as MessageTransport
      const discovery = createDiscovery(
        {
          ...{ clock: world.clock, random: world.random.fork(id), signer },
          fabric: { addresses: [`/dns/node-${index}`], learn: () => {}, transport },
          primary: {
            state: this.#group.states[index] as KeyValueState,
            members: () => Promise.resolve(VIEW),
            status: () => ({ phase: 'client', isLeader: false, message: '' }),
          },
          place: this.openPlace(() => this.nodes?.[index]?.isUp !== false),
          isRevoked: (node) => this.revoked.has(node),
        },
        { network: NETWORK },
      )
      const web = discovery.service('web')
      return { index, id, discovery, web, instances: new Map(), isUp: true }
    })
  }

  openPlace(isReachable: () => boolean): Place {
    return createMemoryPlace({
      files: this.files,
      around: ({ type }, perform) => {
        if (!isReachable()) return Promise.reject(new Error('the witness is unreachable'))
        if (type === 'write') this.writesCount++
        return Promise.resolve(perform())
      },
    })
  }

  /** Makes the connections agree with `hasMajority` and each node's `isUp`. */
  rewire(): void {
    for (const one of this.nodes) {
      this.#group[one.isUp && this.hasMajority ? 'connect' : 'disconnect'](one.index)
      for (const other of this.nodes.slice(one.index + 1)) {
        this.#links[one.isUp && other.isUp ? 'connect' : 'disconnect'](one.id, other.id)
      }
    }
  }

  /** Lets virtual time pass until the promise has settled. */
  async settled<T>(promise: Promise<T>): Promise<T> {
    let isDone = false
    const done = (): boolean => (isDone = true)
    promise.then(done, done)
    while (!isDone) await this.world.clock.advance(100)
    return await promise
  }
}
