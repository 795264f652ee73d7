/** Joins the three tiers of discovery behind one call. */
import { createCrypto, nodeIdOf } from '@mycelium/identity'
import type { AbortOptions, Clock, Logger, NodeId } from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFactory,
  checkType,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { pause, withClock } from '@mycelium/interface/system'
import type { FoundInstance, Tier } from '../core/discovery/authority.ts'
import { servicePath } from '../core/discovery/seed-plan.ts'
import { quoted } from '../quoted.ts'
import { generationOf } from '../group/group.ts'
import { checkServiceNames, Registry } from './registry.ts'
import type { Discovery, DiscoveryDeps, DiscoveryInit, Service } from './discovery-types.ts'
import { Gossip } from './gossip.ts'
import { DEFAULT_INSTANCE, LocalInstances } from './local-instances.ts'
import { ownRecordOf, RecordPublisher, untilPublished } from './record-publisher.ts'
import { SeedFiles } from './seed-files.ts'
import { SeedTier } from './seed-tier.ts'
import { ServiceFinder } from './service-finder.ts'
import { announceServices } from './services-budget.ts'
import { SilentBook } from './silent-book.ts'

/** How often changed addresses are announced and failed writes are retried. */
const PUBLISH_INTERVAL_MS = 1_000

const DEPS: Shape<DiscoveryDeps> = {
  signer: ['sign'],
  fabric: 'object?',
  primary: 'object?',
  place: 'object?',
  isRevoked: 'function?',
  clock: 'object?',
  random: 'object?',
  logger: 'object?',
}

/**
 * Starts this node's part in discovery. Call it once for a node, because it owns the node's entry
 * and all its service records in the shared state.
 *
 * @throws {TypeError} if `deps` has no tier, or `signer` and `fabric` have different keys
 * @throws {RangeError} if `network` is not a network's id
 */
export function createDiscovery(deps: DiscoveryDeps, init: DiscoveryInit): Discovery {
  checkFactory('createDiscovery', [deps, DEPS], [init, { network: 'any', seedNodes: 'array?' }])
  if (!deps.fabric && !deps.primary && !deps.place) {
    throw new TypeError('deps must have at least one of fabric, primary and place, got none')
  }
  if (typeof init.network !== 'string' || !/^\w{1,64}$/.test(init.network)) {
    throw new RangeError(`network must be the id of a network, got ${quoted(init.network)}`)
  }
  const [self, fabricId] = [nodeIdOf(deps.signer.publicKey), deps.fabric?.nodeId]
  if (fabricId !== undefined && fabricId !== self) {
    throw new TypeError(`signer must have the key of the fabric ${fabricId}, got that of ${self}`)
  }
  const { logger = { log: (): void => {} } } = deps
  return new NodeDiscovery({ ...withClock(deps), logger }, init)
}

type Deps = DiscoveryDeps & { readonly clock: Clock; readonly logger: Logger }

class NodeDiscovery implements Discovery {
  readonly gossip: Gossip | undefined
  readonly #deps: Deps
  readonly #init: DiscoveryInit
  readonly #self: NodeId
  readonly #ends = new AsyncDisposableStack()
  readonly #stopped = new AbortController()
  readonly #instances: LocalInstances
  readonly #finder: ServiceFinder
  readonly #registry: Registry | undefined
  readonly #records: RecordPublisher | undefined
  readonly #seeds: SeedTier | undefined
  readonly #book: Gossip | SilentBook
  #omittedCount = 0
  #stopping: Promise<void> | undefined

  constructor(deps: Deps, init: DiscoveryInit) {
    const { clock, logger, signer, fabric, primary, place, isRevoked = () => false } = deps
    const { network } = init
    const seedNodes = init.seedNodes ?? []
    const self = nodeIdOf(signer.publicKey)
    this.#deps = deps
    this.#init = init
    this.#self = self
    const gossip = fabric && this.#ends.use(this.#createGossip(fabric))
    const crypto = createCrypto()
    const registry =
      primary &&
      this.#ends.use(new Registry({ ...deps, crypto, state: primary.state }, { self, network }))
    const files = place && new SeedFiles({ clock, place, signer }, { network, isRevoked })
    this.#book = gossip ?? new SilentBook(deps, network)
    const seeds =
      files && this.#ends.use(new SeedTier({ clock, logger, files, gossip: this.#book, seedNodes }))
    this.gossip = gossip
    this.#registry = registry
    this.#records = registry && this.#ends.use(new RecordPublisher({ registry, logger }))
    this.#seeds = seeds
    this.#instances = new LocalInstances({ clock, logger, changed: () => void this.#publish() })
    this.#finder = new ServiceFinder({
      ...{ clock, logger, isRevoked },
      primary: primary && registry && { primary, registry },
      latent: gossip && {
        entries: () => gossip.entries,
        stateOf: (node) => gossip.stateOf(node),
      },
      seed: seeds && ((service, options) => seeds.read(service, options)),
    })
    void this.#publishRegularly()
  }

  get dropped(): Readonly<Record<Tier, number>> {
    return {
      primary: this.#registry?.droppedCount ?? 0,
      seed: this.#seeds?.droppedCount ?? 0,
      latent: [...(this.gossip?.dropped.values() ?? [])]
        .flatMap((counts) => Object.values(counts))
        .reduce((sum, count) => sum + count, 0),
    }
  }

  service(service: string): Service {
    checkServiceNames({ service })
    return {
      seedPath: `${this.#init.network}/${servicePath(service, this.#self)}`,
      register: async (registration = {}) => {
        registration = givenOptions('register', registration, {
          name: 'string?',
          endpoints: 'array?',
          health: 'object?',
        })
        const instance = await this.#instances.register(service, registration)
        await this.#publishAndWait()
        return instance
      },
      deregister: async (name = DEFAULT_INSTANCE) => {
        checkType('name', name, 'string')
        const wasThere = await this.#instances.deregister(service, name)
        if (wasThere) await this.#publishAndWait()
        return wasThere
      },
      find: async (options) => {
        const { instances, tiers, failures } = await this.#finder.find(service, {
          signal: this.#signalOf(options),
        })
        if (tiers.length === 0) throw failures[0] as Error
        return instances
      },
      watch: (options) => this.#watch(service, options),
    }
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #stop(): Promise<void> {
    const hadInstances = this.#instances.entries.length > 0
    await this.#instances[Symbol.asyncDispose]()
    if (hadInstances) await this.#publishAndWait()
    this.#stopped.abort(new TypeError('discovery must be running, but has stopped'))
    await this.#ends.disposeAsync()
  }

  #createGossip(fabric: NonNullable<Deps['fabric']>): Gossip {
    const { isRevoked } = this.#deps
    const isMember = (node: NodeId): boolean => !isRevoked?.(node)
    return new Gossip(
      { ...this.#deps, transport: fabric.transport('gossip'), isMember },
      { network: this.#init.network, content: { addresses: fabric.addresses } },
    )
  }

  async *#watch(service: string, options?: AbortOptions): AsyncGenerator<readonly FoundInstance[]> {
    try {
      yield* this.#finder.watch(service, this.#signalOf(options))
    } catch (error) {
      if (error !== this.#stopped.signal.reason) throw error
    }
  }

  #signalOf(options: AbortOptions = {}): AbortSignal {
    const { signal } = givenOptions('a search', options, ABORT_OPTIONS)
    return signal ? AbortSignal.any([signal, this.#stopped.signal]) : this.#stopped.signal
  }

  async #publishRegularly(): Promise<void> {
    const { signal } = this.#stopped
    while (!signal.aborted) {
      void this.#publish()
      await pause(PUBLISH_INTERVAL_MS, signal, this.#deps.clock)
    }
  }

  async #publishAndWait(): Promise<void> {
    const published = Promise.all([this.#publish(), this.#seeds?.flush()])
    await untilPublished(published, this.#deps.clock)
  }

  /** Updates this node's entry and records, which are written only if they have changed. */
  async #publish(): Promise<void> {
    if (this.#stopped.signal.aborted) return
    const { fabric, primary, logger } = this.#deps
    const { group = '', view } = primary?.status() ?? {}
    const isHub = view?.members.some((one) => one.node === this.#self && one.role !== 'learner')
    this.gossip?.announce({ addresses: fabric?.addresses ?? [], isHub: isHub === true })
    this.#book.announce({ epoch: generationOf(group) ?? 0 })
    const services = this.#instances.entries
    const { length: count } = announceServices(this.#book, services)
    if (count > this.#omittedCount) logger.log('warn', 'instances do not fit the entry', { count })
    this.#omittedCount = count
    await this.#records?.publish(services.map((one) => ownRecordOf(one, '')))
  }
}
