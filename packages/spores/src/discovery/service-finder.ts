/** Asks the tiers of discovery for the instances of a service, and merges their answers. */
import type { AbortOptions, Clock, Logger, NodeId } from '@mycelium/interface'
import { pause, withTimeout } from '@mycelium/interface/system'
import {
  type EntryRecord,
  type FoundInstance,
  instancesOf,
  type Presence,
  type PrimaryRecord,
  type Tier,
  type TierRecord,
} from '../core/discovery/authority.ts'
import type { Entry } from '../core/discovery/entry.ts'
import type { NodeState } from '../core/discovery/gossip-model.ts'
import { generationOf } from '../group/group.ts'
import type { Primary } from '../primary/primary-types.ts'
import { checkServiceNames, type Registry } from './registry.ts'
import type { SeedReading } from './seed-reader.ts'

/** How long the shared state may take before the other tiers answer without it. */
const PRIMARY_TIMEOUT_MS = 2_000
/** How long all seed files of a service may take. */
const SEED_TIMEOUT_MS = 10_000
/** How often a watch compares what this node knows. That sends no message. */
const WATCH_POLL_MS = 100
/** How often a watch asks the tiers although nothing has changed locally. */
const WATCH_REFRESH_MS = 10_000

interface PrimaryTier {
  readonly registry: Registry
  readonly primary: Pick<Primary, 'members'>
}

interface LatentTier {
  /** Returns the verified entries of all known nodes, including this one. */
  entries(): readonly Entry[]
  stateOf(node: NodeId): NodeState | undefined
  /** Stands in for the state of a node that does not gossip, such as one of an older release. */
  isConnected?(node: NodeId): boolean
}

/** Reads the seed files of a service. */
type ReadSeeds = (service: string, options: AbortOptions) => Promise<SeedReading>

export interface ServiceFinderDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly primary?: PrimaryTier | undefined
  readonly latent?: LatentTier | undefined
  readonly seed?: ReadSeeds | undefined
  /** Returns whether a node is revoked. Its instances are left out, in whichever tier they are. */
  readonly isRevoked?: ((node: NodeId) => boolean) | undefined
}

export interface ServiceSearch {
  readonly instances: readonly FoundInstance[]
  /** The tiers that answered. */
  readonly tiers: readonly Tier[]
  /** The errors of the tiers that were asked and did not answer. */
  readonly failures: readonly Error[]
}

export class ServiceFinder {
  readonly #deps: ServiceFinderDeps

  constructor(deps: ServiceFinderDeps) {
    this.#deps = deps
  }

  /**
   * Asks the Primary and gossip. Seed files are slow to read, so it asks them only if the Primary
   * does not answer and gossip knows no healthy instance. Rejects only with `signal.reason`.
   *
   * @throws {RangeError} if the name is invalid
   */
  async find(service: string, { signal }: AbortOptions = {}): Promise<ServiceSearch> {
    checkServiceNames({ service })
    signal?.throwIfAborted()
    const { clock, logger, primary, latent, seed } = this.#deps
    const records: TierRecord[] = []
    const tiers: Tier[] = []
    const failures: Error[] = []
    const ask = async (
      { tier, ms }: { readonly tier: Tier; readonly ms: number },
      read: (signal: AbortSignal) => Promise<readonly TierRecord[]>,
    ): Promise<void> => {
      try {
        records.push(...(await withTimeout({ clock, ms, ...(signal && { signal }) }, read)))
        tiers.push(tier)
      } catch (error) {
        signal?.throwIfAborted()
        failures.push(error as Error)
        logger.log('debug', 'a tier of discovery does not answer', { tier, error: String(error) })
      }
    }
    if (primary) {
      await ask({ tier: 'primary', ms: PRIMARY_TIMEOUT_MS }, async (timeout) => [
        await this.#readPrimary(primary, service, timeout),
      ])
    }
    let instances = this.#merge(service, records)
    if (seed && tiers.length === 0 && !instances.some(({ isHealthy }) => isHealthy)) {
      await ask({ tier: 'seed', ms: SEED_TIMEOUT_MS }, async (timeout) =>
        seedRecords(await seed(service, { signal: timeout })),
      )
      instances = this.#merge(service, records)
    }
    return { instances, tiers: latent ? [...tiers, 'latent'] : tiers, failures }
  }

  /**
   * Yields the instances at once, and again whenever more than `asOf` has changed. It buffers
   * nothing: a slow reader gets the newest list. It throws `signal.reason` on abort.
   */
  async *watch(service: string, signal: AbortSignal): AsyncGenerator<readonly FoundInstance[]> {
    const { clock } = this.#deps
    let yielded: string | undefined
    for (;;) {
      const known = this.#localView(service)
      const { instances, tiers } = await this.find(service, { signal })
      const refreshAt = clock.now() + WATCH_REFRESH_MS
      const text = JSON.stringify(instances.map((one) => ({ ...one, asOf: 0 })))
      // If no tier answers, the last list is still the best that is known.
      if (tiers.length > 0 && text !== yielded) {
        yielded = text
        yield instances
      }
      do await pause(WATCH_POLL_MS, signal, clock)
      while (!signal.aborted && clock.now() < refreshAt && this.#localView(service) === known)
    }
  }

  /** Returns a text that changes with what the registry's mirror and gossip say of a service. */
  #localView(service: string): string {
    const { primary, latent, isRevoked } = this.#deps
    const listed = primary?.registry.services(service) ?? []
    const entries = (latent?.entries() ?? []).filter(({ services }) =>
      services.some((one) => one.service === service),
    )
    const standing = (node: NodeId): string => `${this.#presenceOf(node)} ${isRevoked?.(node)}`
    return [
      ...listed.map(({ node, name, at }) => `${node} ${name} ${at} ${standing(node)}`),
      ...entries.map(({ node, version }) => `${node} ${version} ${standing(node)}`),
    ].join()
  }

  /** The registry's mirror is not used here, because in a minority it may be arbitrarily old. */
  async #readPrimary(
    { primary, registry }: PrimaryTier,
    service: string,
    signal: AbortSignal,
  ): Promise<PrimaryRecord> {
    const asOf = Math.floor(this.#deps.clock.unixMs())
    const [{ group, revision }, listed] = await Promise.all([
      primary.members({ signal }),
      registry.readServices(service, { signal }),
    ])
    return {
      ...{ tier: 'primary', epoch: generationOf(group) ?? 0, version: Number(revision), asOf },
      instances: listed.map((one) => ({
        ...one,
        version: one.at,
        health: one.health ?? 'unchecked',
      })),
      nodes: registry.nodes.map(({ node, at, addresses }) => ({ node, version: at, addresses })),
    }
  }

  #merge(service: string, records: readonly TierRecord[]): readonly FoundInstance[] {
    const { clock, latent, isRevoked } = this.#deps
    const gossiped = (latent?.entries() ?? []).map((one) => recordOf(one, 'latent', one.version))
    const observer = { now: clock.unixMs(), presenceOf: (node: NodeId) => this.#presenceOf(node) }
    const found = instancesOf(service, [...records, ...gossiped], observer)
    return found.filter(({ node }) => !isRevoked?.(node))
  }

  /** A node that gossip does not know is away, because gossip forgets nodes that stay away. */
  #presenceOf(node: NodeId): Presence {
    const { latent } = this.#deps
    if (latent === undefined) return 'unknown'
    const state = latent.stateOf(node)
    // The connection to a frozen machine stays open for a while after gossip knows better.
    const isAlive = state === undefined ? latent.isConnected?.(node) : state === 'alive'
    return isAlive ? 'alive' : 'away'
  }
}

/** A file shows that its writer ran at that time. It proves nothing of the nodes that it names. */
export function seedRecords({ files }: SeedReading): readonly TierRecord[] {
  return files.flatMap(({ own, others, sequence }) => [
    recordOf(own, 'seed', sequence),
    ...others.map((one) => recordOf(one, 'seed', one.version)),
  ])
}

function recordOf(entry: Entry, tier: EntryRecord['tier'], asOf: number): EntryRecord {
  const { node, epoch, version, addresses, services } = entry
  return { tier, node, epoch, version, asOf, addresses, services }
}
