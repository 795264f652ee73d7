/** Decides and describes what a deploy changes about the disk of an existing project. */
import type { Survival } from './read/survival-costs.ts'

interface DiskSettings {
  readonly survive?: Survival | undefined
  readonly diskMebibytes?: number | undefined
}

export function isGrown(now: DiskSettings, wanted: DiskSettings): boolean {
  return (wanted.diskMebibytes ?? 0) > (now.diskMebibytes ?? 0)
}

/**
 * Returns the size that the disk will have. A smaller size is ignored with a warning, so that a
 * script which names the first size keeps working after the disk has grown.
 */
export function settleDisk(
  { diskMebibytes: now = 0 }: DiskSettings,
  { diskMebibytes: wanted = now }: DiskSettings,
): {
  readonly settings: Pick<DiskSettings, 'diskMebibytes'>
  readonly warnings: readonly string[]
} {
  const kept = `--disk ${wanted} is ignored: the disk has ${now} MiB, and can only grow`
  return {
    settings: { diskMebibytes: Math.max(now, wanted) || undefined },
    warnings: wanted < now ? [kept] : [],
  }
}

export function isConverted(now: DiskSettings, wanted: DiskSettings): boolean {
  return wanted.survive !== undefined && wanted.survive !== (now.survive ?? 'memory')
}

/** Returns the lines of the plan. */
export function diskChanges(now: DiskSettings, wanted: DiskSettings): string[] {
  const sizes = `from ${now.diskMebibytes} to ${wanted.diskMebibytes} MiB`
  return [
    ...(isGrown(now, wanted) ? [`disk: grows ${sizes}, which restarts all services`] : []),
    ...(isConverted(now, wanted) ? conversionLines(now.survive, wanted.survive) : []),
  ]
}

function conversionLines(from: Survival = 'memory', to: Survival = 'memory'): string[] {
  const copied = [
    ...([from, to].includes('memory') ? ['disk'] : []),
    ...([from, to].includes('restart') ? ['volumes'] : []),
  ].join(' and its ')
  const lost = [
    ...(from === 'memory' ? ['its memory and open connections'] : []),
    ...(to === 'restart' ? ['ALL DATA IN ITS VOLUMES'] : []),
  ].join(', and ')
  return [
    `--survive: from ${from} to ${to}; all services are down while the hosts copy its ${copied}`,
    ...(lost === '' ? [] : [`from then on, a host failure loses ${lost}`]),
  ]
}

/** Returns the refusal of a change that endangers data, which a script may not have meant. */
export function needsConfirmation(name: string, now: DiskSettings, wanted: DiskSettings): string[] {
  if (wanted.survive !== 'restart' || !isConverted(now, wanted)) return []
  return [
    `${name} has --survive ${now.survive ?? 'memory'}, and with --survive restart a host failure ` +
      'would empty its volumes: leave that option out, or confirm the change with --yes',
  ]
}
