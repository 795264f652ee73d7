/** A network of registries in one process, for tests and benchmarks. */
import { join } from 'node:path'
import {
  createCrypto,
  createSigner,
  createSystemClock,
  createSystemRandom,
  type NetworkId,
  networkIdOf,
  nodeIdOf,
  type Signer,
} from '@mycelium/identity'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import {
  createPrimary,
  createWritePolicy,
  foundGroup,
  type KnownNode,
  type NodeRecord,
  type Primary,
  type PrimaryDeps,
  Registry,
} from '../../src/index.ts'

/** These limits are the same as a daemon's. */
const MESSAGE_BYTES_MAX = 2 * 2 ** 20
const QUEUE_BYTES_MAX = 4 * MESSAGE_BYTES_MAX
const HANDLERS_MAX = 1_024

const SEED_BYTES = 32

/**
 * The number of concurrent registrations. All mirrors verify each in this one process, which must
 * still answer calls.
 */
const UNDER_WAY = 16
const TRIES_MAX = 10
const VOTERS_MS_MAX = 120_000
const POLL_INTERVAL_MS = 20

export interface RegistryNetworkInit {
  /** An existing directory for the replicas' data. */
  readonly folder: string
  /** The total number of nodes. */
  readonly nodes: number
  /** How many of the nodes are voters. The others only read the state. */
  readonly voters: 1 | 3 | 5 | 7
  /**
   * The ticks without a leader before an election. More keep a busy process from looking like a
   * failed leader; fewer make the start faster.
   * @default 10
   */
  readonly electionTicks?: number
  /** Called when a node sees a change of any node's record, including its own. */
  readonly onNode?: (seenBy: NodeId, record: KnownNode | undefined) => void
}

/** One node of the network, with a daemon's parts but no socket. */
export interface RegistryNode {
  readonly id: NodeId
  readonly signer: Signer
  readonly primary: Primary
  readonly registry: Registry
}

type Identity = Pick<RegistryNode, 'id' | 'signer'>

const clock = createSystemClock()
const random = createSystemRandom()
const crypto = createCrypto()
const logger = { log: (): void => {} }

/** The network id of all records. */
export const NETWORK: NetworkId = networkIdOf(
  crypto,
  createSigner(new Uint8Array(SEED_BYTES)).publicKey,
)

/**
 * Fully connected nodes in one process, with real time, real signatures, and real disks for the
 * replicas.
 */
export class RegistryNetwork implements AsyncDisposable {
  /** All nodes, with the replicas first. */
  readonly nodes: readonly RegistryNode[]
  readonly #ends: AsyncDisposableStack

  private constructor(nodes: readonly RegistryNode[], ends: AsyncDisposableStack) {
    this.nodes = nodes
    this.#ends = ends
  }

  /** Resolves when all voters have joined and every node has loaded the empty registry. */
  static async begin(init: RegistryNetworkInit): Promise<RegistryNetwork> {
    const identities = Array.from({ length: init.nodes }, (): Identity => {
      const signer = createSigner(random.bytes(SEED_BYTES))
      return { id: nodeIdOf(signer.publicKey), signer }
    })
    await using ends = new AsyncDisposableStack()
    const primaries = await startPrimaries(ends, init, identities)
    await untilAllVote(primaries, init.voters)
    const nodes = identities.map(({ id, signer }, index): RegistryNode => {
      const primary = primaries[index] as Primary
      const onNode = (_: NodeId, record: KnownNode | undefined): void => init.onNode?.(id, record)
      const deps = { clock, state: primary.state, crypto, signer, logger }
      const registry = ends.use(new Registry(deps, { self: id, network: NETWORK, onNode }))
      return { id, signer, primary, registry }
    })
    await Promise.all(nodes.map(({ registry }) => registry.whole()))
    return new RegistryNetwork(nodes, ends.move())
  }

  /** Registers this many service instances, through all nodes in turn. */
  async register(services: number): Promise<void> {
    let next = 0
    const one = async (): Promise<void> => {
      while (next < services) {
        const index = next++
        const { registry } = this.nodes[index % this.nodes.length] as RegistryNode
        const endpoints = [`/ip4/192.0.2.1/tcp/${index + 1}`]
        await patiently(() =>
          registry.register('web', `instance-${index}`, { endpoints, version: '1.0.0' }),
        )
      }
    }
    await Promise.all(Array.from({ length: UNDER_WAY }, one))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
  }
}

/** Retries an idempotent action after a timeout, because this one process may be slow. */
export async function patiently(act: () => Promise<void>): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      return await act()
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? error.code : undefined
      const isLate = code === 'ERR_KV_UNAVAILABLE' || code === 'ERR_KV_OUTCOME_UNKNOWN'
      if (!isLate || tries === TRIES_MAX) throw error
    }
  }
}

/** Returns a node record that varies only by version. */
export function nodeRecordOf(version: string): NodeRecord {
  const addresses = ['/ip4/192.0.2.1/tcp/7752']
  const roles: readonly string[] = []
  return { addresses, nodeType: 'rhizomorph', roles, version, cores: 4, memoryBytes: 2 ** 33 }
}

async function startPrimaries(
  ends: AsyncDisposableStack,
  { folder, voters, electionTicks = 10 }: RegistryNetworkInit,
  identities: readonly Identity[],
): Promise<readonly Primary[]> {
  const ids = identities.map(({ id }) => id)
  const connect = (): readonly MessageTransport[] =>
    createMemoryTransports({ clock }, ids, {
      messageBytesMax: MESSAGE_BYTES_MAX,
      queueBytesMax: QUEUE_BYTES_MAX,
      handlersMax: HANDLERS_MAX,
    }).transports
  const [raft, primary, leases] = [connect(), connect(), connect()]
  const policy = createWritePolicy({
    ...{ crypto, network: NETWORK },
    isAuthority: () => false,
    mayKeep: () => true,
  })
  const started: Primary[] = []
  for (const [index, self] of ids.entries()) {
    const deps: PrimaryDeps = {
      ...{ clock, random, logger, policy },
      transports: {
        raft: raft[index] as MessageTransport,
        primary: primary[index] as MessageTransport,
        leases: leases[index] as MessageTransport,
      },
    }
    const own = join(folder, `${index}`)
    if (index === 0) await foundGroup({ random }, { folder: own, self })
    const keeps = index < voters
    const node = createPrimary(deps, {
      ...{ votersMax: voters, electionTicks },
      ...(keeps && { folder: own }),
    })
    await node.start()
    ends.use(node)
    started.push(node)
  }
  return started
}

async function untilAllVote(primaries: readonly Primary[], voters: number): Promise<void> {
  const signal = AbortSignal.timeout(VOTERS_MS_MAX)
  for (;;) {
    const { members = [] } = (await primaries[0]?.members({ signal })) ?? {}
    if (members.length === voters && members.every(({ role }) => role !== 'learner')) return
    await later(POLL_INTERVAL_MS)
  }
}

function later(ms: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  clock.schedule(clock.now() + ms, resolve)
  return promise
}
