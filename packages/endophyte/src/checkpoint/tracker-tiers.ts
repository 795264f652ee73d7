import type { TrackerInfo, TrackerTierName } from '@mycelium/ram'

/** True for the tiers that read all of a guest's memory at each scan. */
export function comparesContent(tier: TrackerTierName): boolean {
  return tier === 'hash' || tier === 'shadow'
}

/** Returns a status line, unless the best tier is used. Other tiers make checkpoints slower. */
export function describeTracker({ tier, rejected }: TrackerInfo, pid: number): string | undefined {
  if (rejected.length === 0) return undefined
  const reasons = Map.groupBy(rejected, ({ reason }) => reason.replaceAll(`process ${pid}`, 'QEMU'))
  const why = [...reasons].map(
    ([reason, ones]) => `not by ${ones.map((one) => one.tier).join(', ')}: ${reason}`,
  )
  return `dirty pages are found by tier ${tier}, ${why.join('; ')}`
}
