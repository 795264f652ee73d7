import type { TrackerTierName } from '@mycelium/ram'

/** True for the tiers that read all of a guest's memory at each scan. */
export function comparesContent(tier: TrackerTierName): boolean {
  return tier === 'hash' || tier === 'shadow'
}
