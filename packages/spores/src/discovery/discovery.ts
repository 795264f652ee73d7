/** Joins the three tiers of discovery behind one call. */
import { createCrypto, nodeIdOf } from '@mycelium/identity'
import type { AbortOptions, Clock, Logger, NodeId } from '@mycelium/interface'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { pause, withClock } from '@mycelium/interface/system'
import type { FoundInstance, Tier } from '../core/discovery/authority.ts'
import type { Entry } from '../core/discovery/entry.ts'
import { servicePath } from '../core/discovery/seed-plan.ts'
import { generationOf } from '../group.ts'
import { checkServiceNames, Registry } from '../registry.ts'
import type { Discovery, DiscoveryDeps, DiscoveryInit, Service } from './discovery-types.ts'
import { signEntry } from './entry-wire.ts'
import { Gossip } from './gossip.ts'
import { DEFAULT_INSTANCE, LocalInstances } from './local-instances.ts'
import { ownRecordOf, RecordPublisher } from './record-publisher.ts'
import { SeedFiles } from './seed-files.ts'
import { SeedTier } from './seed-tier.ts'
import { SerialTask } from './serial-task.ts'
import { ServiceFinder } from './service-finder.ts'

/** How often changed addresses are announced and failed writes are retried. */
const PUBLISH_INTERVAL_MS = 1_000
/** How long a caller waits for the tiers to store a change. */
const PUBLISH_WAIT_MS = 2_000

/**
 * Starts this node's part in discovery. Call it once for a node, because it owns the node's entry
 * and all its service records in the shared state.
 *
 * @throws {TypeError} if `deps` has no tier
 */
export function createDiscovery(deps: DiscoveryDeps, init: DiscoveryInit): Discovery {
  if (!deps.fabric && !deps.primary && !deps.place) {
    throw new TypeError('deps must have at least one of fabric, primary and place, got none')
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
  readonly #seedWrites: SerialTask
  /** This node's entry, if there is no gossip to sign it. */
  #entry: Entry | undefined
  #stopping: Promise<void> | undefined

  constructor(deps: Deps, init: DiscoveryInit) {
    const { clock, logger, signer, fabric, primary, place, isRevoked = () => false } = deps
    const { network, seedNodes = [] } = init
    const { signal } = this.#stopped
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
    const own = (): Entry => gossip?.own ?? this.#signedEntry()
    const seeds = files && new SeedTier({ clock, logger, files, gossip, own, seedNodes })
    this.gossip = gossip
    this.#registry = registry
    this.#records = registry && this.#ends.use(new RecordPublisher({ registry, logger, self }))
    this.#seeds = seeds
    this.#seedWrites = new SerialTask(async () => await seeds?.reconcile({ signal }))
    this.#instances = new LocalInstances({ clock, logger, changed: () => void this.#publish() })
    this.#finder = new ServiceFinder({
      ...{ clock, logger, isRevoked },
      primary: primary && registry && { primary, registry },
      latent: gossip && {
        entries: () => gossip.entries,
        isAlive: (node) => gossip.stateOf(node) === 'alive',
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
        const instance = await this.#instances.register(service, registration)
        await this.#publishAndWait()
        return instance
      },
      deregister: async (name = DEFAULT_INSTANCE) => {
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
    this.#stopped.abort(new Error('discovery has stopped'))
    await this.#seedWrites.idle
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

  #signalOf({ signal }: AbortOptions = {}): AbortSignal {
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
    const done = new AbortController()
    void this.#publish().then(() => done.abort())
    await pause(PUBLISH_WAIT_MS, done.signal, this.#deps.clock)
  }

  /** Hands the current state to each tier, which writes only what has changed. */
  async #publish(): Promise<void> {
    if (this.#stopped.signal.aborted) return
    const services = this.#instances.entries
    try {
      this.gossip?.announce({ epoch: this.#epoch(), addresses: this.#deps.fabric?.addresses ?? [] })
      this.gossip?.announce({ services })
    } catch (error) {
      this.#deps.logger.log('warn', 'the entry cannot be announced', { error: String(error) })
    }
    const records = services.map((one) => ownRecordOf(one, ''))
    await Promise.all([this.#records?.publish(records), this.#seedWrites.run()])
  }

  #epoch(): number {
    return generationOf(this.#deps.primary?.status().group ?? '') ?? 0
  }

  /** Returns this node's entry, and signs it again if it has changed. */
  #signedEntry(): Entry {
    const { clock, signer } = this.#deps
    const [epoch, services] = [this.#epoch(), this.#instances.entries]
    const last = this.#entry
    if (last?.epoch === epoch && JSON.stringify(last.services) === JSON.stringify(services)) {
      return last
    }
    const version = Math.max(Math.floor(clock.unixMs()), (last?.version ?? 0) + 1)
    const content = { epoch, services, addresses: [], nodeType: '', cores: 0, memoryBytes: 0 }
    this.#entry = signEntry(signer, this.#init.network, version, content)
    return this.#entry
  }
}
