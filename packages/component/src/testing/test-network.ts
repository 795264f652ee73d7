import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMembership, type Membership, type RevocationReason } from '@mycelium/identity'
import { admitDirectly, createMemoryStore } from '@mycelium/identity/testing'
import type { Logger, NodeId } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { createSystemClock, createSystemRandom } from '@mycelium/interface/system'
import { NotReadyError } from '../errors.ts'
import { isFullNode } from '../toolkit/full-node.ts'
import { socketIn } from '../machine/paths.ts'
import { MemoryDirectory } from './memory-directory.ts'
import { MemoryLinks } from './memory-links.ts'
import { composeForTest } from './test-composition.ts'
import { MemoryNode, type MemoryNodeDeps } from './test-node.ts'
import type {
  TestNetwork,
  TestNetworkDeps,
  TestNetworkInit,
  TestNode,
  TestNodeType,
} from './types.ts'

/** The transports in memory need all ids in advance, so a network makes this many keys at once. */
const NODES_MAX = 8
const NODE_TYPE_OF = { full: 'sclerotium-dedicated', light: 'rhizomorph' } as const

/**
 * Creates a network whose nodes run the given components in this process, and starts its nodes.
 *
 * Rejects with `ERR_NODE_USAGE` if a daemon would refuse the components or a setting is invalid, or
 * with the error of a component that fails to start with its node.
 */
export async function createTestNetwork(
  deps: TestNetworkDeps,
  { components, nodes: types = ['full'], settings = {}, extendContext }: TestNetworkInit,
): Promise<TestNetwork> {
  if (types[0] !== 'full') throw new RangeError(`nodes must begin with full, got ${types[0]}`)
  const { clock = createSystemClock(), random = createSystemRandom() } = deps
  await using opened = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-network-'))
  opened.defer(() => rm(folder, { recursive: true, force: true }))
  const memberships: Membership[] = []
  while (memberships.length < NODES_MAX) {
    const membership = await createMembership({ store: createMemoryStore(), clock, random })
    memberships.push(opened.use(membership))
  }
  const ids = memberships.map(({ node }) => node)
  const shared = {
    links: opened.use(new MemoryLinks(clock, ids)),
    directory: new MemoryDirectory(),
  }
  const composition = composeForTest(components, settings)
  const ends = opened.move()
  const common = { ...shared, clock, random, composition, extendContext }
  const network = new MemoryNetwork({ common, logger: deps.logger, memberships, folder, ends })
  try {
    for (const type of types) await network.add(type)
    return network
  } catch (error) {
    await network[Symbol.asyncDispose]()
    throw error
  }
}

interface MemoryNetworkDeps {
  readonly common: Omit<MemoryNodeDeps, 'membership' | 'paths' | 'logger' | 'spreadFacts'>
  readonly logger: Logger | undefined
  /** The identities of the present and future nodes, in their order. */
  readonly memberships: readonly Membership[]
  readonly folder: string
  readonly ends: AsyncDisposableStack
}

class MemoryNetwork implements TestNetwork {
  readonly nodes: MemoryNode[] = []
  readonly #deps: MemoryNetworkDeps
  readonly #admissions = new Serial()

  constructor(deps: MemoryNetworkDeps) {
    this.#deps = deps
  }

  get #online(): Membership[] {
    const { memberships, common } = this.#deps
    return memberships.filter(({ node }) => common.links.isOnline(node))
  }

  add(type: TestNodeType): Promise<TestNode> {
    return this.#admissions.run(() => this.#add(type))
  }

  async #add(type: TestNodeType): Promise<TestNode> {
    const { common, logger, memberships, folder, ends } = this.#deps
    const index = this.nodes.length
    const membership = memberships[index]
    if (!membership) throw new RangeError(`a test network has at most ${NODES_MAX} nodes`)
    const nodeType = NODE_TYPE_OF[type]
    if (index === 0) await membership.createNetwork({ name: 'test', nodeType })
    else await admitDirectly(this.#authorityFor(membership.node), membership, { nodeType })
    const dataFolder = join(folder, String(index))
    await mkdir(dataFolder, { mode: 0o700 })
    const node = new MemoryNode({
      ...common,
      membership,
      paths: { dataFolder, configFolder: dataFolder, socket: socketIn(dataFolder) },
      logger: {
        log: (level, event, fields) => logger?.log(level, event, { ...fields, testNode: index }),
      },
      spreadFacts: () => this.#spreadFacts(),
    })
    this.nodes.push(node)
    ends.use(node)
    await node.start()
    return node
  }

  async revoke(node: TestNode, reason: RevocationReason = 'removed'): Promise<void> {
    const revoked = this.nodes.find((one) => one === node)
    if (!revoked) throw new RangeError(`node must be of this network, got ${node.id}`)
    await this.#authorityFor(node.id).revoke({ node: node.id }, reason)
    // As in a real network, a revoked node never receives the fact itself.
    revoked.markRevoked()
    await this.#spreadFacts()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#deps.ends.disposeAsync()
  }

  /** Returns a full node that can admit or revoke the given one. */
  #authorityFor(subject: NodeId): Membership {
    const found = this.#online.find(
      (one) => one.node !== subject && isFullNode({ membership: one }),
    )
    if (found) return found
    throw new NotReadyError('no other full node of the test network is connected')
  }

  async #spreadFacts(): Promise<void> {
    const facts = this.#online.flatMap(({ state }) => state?.facts() ?? [])
    for (const membership of this.#online) await membership.learnFacts(facts)
  }
}
