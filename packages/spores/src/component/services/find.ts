/** Finds a service for the commands, through a node's tiers or from one seed file. */
import { isReachable, UsageError } from '@mycelium/component'
import { publicKeyIn } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { PlaceLogin } from '@mycelium/places'
import type { FoundInstance } from '../../core/discovery/authority.ts'
import { offers } from '../../core/discovery/seed-plan.ts'
import { findServiceBySeed } from '../../discovery/find-by-seed.ts'
import { type DroppedFile, SeedReader, type SeedReading } from '../../discovery/seed-reader.ts'
import { ServiceFinder } from '../../discovery/service-finder.ts'
import type { FoundService } from './commands.ts'
import type { ServicesContext } from './context.ts'

export async function findAsMember(
  context: ServicesContext,
  service: string,
  options: AbortOptions,
): Promise<FoundService> {
  const { clock, logger, primary, gossip, membership, keptPlaces } = context
  const registry = context.registry()
  const isRevoked = (node: NodeId): boolean => {
    const key = publicKeyIn(node)
    return key === undefined || membership.state?.isNodeRevoked(key) === true
  }
  const dropped: DroppedFile[] = []
  const finder = new ServiceFinder({
    ...{ clock, logger, isRevoked },
    primary: registry && { primary, registry },
    latent: {
      entries: () => gossip.entries,
      stateOf: (node) => gossip.stateOf(node),
      isConnected: (node) => isReachable(context, node),
    },
    ...(keptPlaces.usable.length > 0 && {
      seed: (_, timeout) => readSeeds({ ...context, isRevoked, dropped }, service, timeout),
    }),
  })
  const { instances, tiers } = await finder.find(service, options)
  return { service, instances: instances.map(viewOf), tiers: [...tiers], dropped: [...dropped] }
}

interface SeedsContext extends ServicesContext {
  readonly isRevoked: (node: NodeId) => boolean
  /** Collects the invalid files of all witnesses. */
  readonly dropped: DroppedFile[]
}

/** Returns the files of the first witness that has any, or else the result of the first. */
async function readSeeds(
  context: SeedsContext,
  service: string,
  options: AbortOptions,
): Promise<SeedReading> {
  const { clock, logger, gossip, network, isRevoked, keptPlaces } = context
  const known = [
    gossip.own,
    ...gossip.entries.filter((one) => offers(one, service)),
    ...context.directory.offersOf(service),
  ].map(({ node }) => node)
  const readings = keptPlaces.usable.map(async ({ place }) => {
    const reader = new SeedReader({ clock, place }, { network, isRevoked })
    const reading = await reader.readService(service, known, options)
    for (const { why } of reading.dropped) logger.log('warn', 'a seed file is dropped', { why })
    context.dropped.push(...reading.dropped)
    return reading
  })
  const withFiles = readings.map(async (pending) => {
    const reading = await pending
    if (reading.files.length === 0) throw new Error('the witness has no seed file')
    return reading
  })
  return await Promise.any(withFiles).catch(() => Promise.any(readings))
}

/** @throws {UsageError} if the URL is not that of a service's seed file */
export async function findAsClient(
  url: string,
  { login, ...options }: AbortOptions & { readonly login: PlaceLogin | undefined },
): Promise<FoundService> {
  const { openPlace } = await import('@mycelium/places')
  try {
    const deps = { openPlace: (root: string) => openPlace(root, { login }) }
    const { service, instances, dropped } = await findServiceBySeed(deps, url, options)
    return { service, instances: instances.map(viewOf), tiers: ['seed'], dropped: [...dropped] }
  } catch (cause) {
    throw cause instanceof RangeError ? new UsageError(`the ${cause.message}`, { cause }) : cause
  }
}

function viewOf(found: FoundInstance): FoundService['instances'][number] {
  const { node, name, endpoints, addresses, isHealthy, health, presence, source, asOf } = found
  return {
    ...{ node, instance: name, endpoints: [...endpoints], addresses: [...addresses] },
    ...{ isHealthy, health, presence, source, asOf },
  }
}
