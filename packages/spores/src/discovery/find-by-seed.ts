import type { AbortOptions } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { type FoundInstance, instancesOf } from '../core/discovery/authority.ts'
import type { DroppedFile } from './seed-reader.ts'
import { seedRecords } from './service-finder.ts'
import { readServiceSeed, type ServiceSeedDeps } from './service-seed.ts'

/** A service as its seed files describe it. */
export interface SeededService {
  readonly service: string
  /** The instances, the healthy ones first. */
  readonly instances: readonly FoundInstance[]
  /** The files that failed verification. */
  readonly dropped: readonly DroppedFile[]
}

/**
 * Finds a service from the URL of one of its seed files, without a node, a key or a membership.
 * Seed files do not show a crash, so the caller should try the instances in turn. Rejects as
 * {@link readServiceSeed} does.
 */
export async function findServiceBySeed(
  deps: ServiceSeedDeps,
  url: string,
  options?: AbortOptions,
): Promise<SeededService> {
  const reading = await readServiceSeed(deps, url, options)
  const { service, dropped } = reading
  const observer = { now: withClock(deps).clock.unixMs(), presenceOf: () => 'unknown' as const }
  return { service, instances: instancesOf(service, seedRecords(reading), observer), dropped }
}
