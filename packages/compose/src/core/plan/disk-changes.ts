/** Decides and describes what a deploy changes about the disk of an existing project. */
import type { Survival } from '../model/survival-costs.ts'
import { type ProjectUsage, sizeText } from '../status/usage.ts'

const MEBIBYTE = 2 ** 20
/** The part of added space that services get. The reserve and ext4's tables take the rest. */
const USABLE_SHARE = 0.85
/** mke2fs creates one inode for this much space. */
const BYTES_PER_INODE = 16_384
/** A suggested size leaves the disk this full, which is below the warning of `ps`. */
const SUGGESTED_FILL = 0.75

interface DiskSettings {
  readonly survive?: Survival | undefined
  readonly diskMebibytes?: number | undefined
  /** What `memory` costs, if only the other modes get KVM on the project's hosts. */
  readonly emulationCost?: string | undefined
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
  const isSlowed = isConverted(now, wanted) && wanted.survive === 'memory' && now.emulationCost
  return [
    ...(isGrown(now, wanted) ? [`disk: grows ${sizes}, which restarts all services`] : []),
    ...(isConverted(now, wanted) ? conversionLines(now.survive, wanted.survive) : []),
    ...(isSlowed ? [`with --survive memory ${now.emulationCost}`] : []),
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
    ...([from, to].includes('memory') ? ['its snapshots are dropped'] : []),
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

/** Returns the refusal of a change from `restart` whose volumes do not fit on the disk. */
export function lacksRoom(
  { disk, volumesDisk }: Pick<ProjectUsage, 'disk' | 'volumesDisk'>,
  { diskMebibytes: now = 0 }: DiskSettings,
  { diskMebibytes: wanted = now }: DiskSettings,
): string[] {
  if (volumesDisk === undefined) return []
  const sizeFor = (fill: number): number => {
    const bytes = (disk.usedBytes + volumesDisk.usedBytes) / fill - disk.totalBytes
    const inodes = (disk.usedInodes + volumesDisk.usedInodes) / fill - disk.totalInodes
    return now + Math.ceil(Math.max(bytes, inodes * BYTES_PER_INODE) / USABLE_SHARE / MEBIBYTE)
  }
  if (wanted >= sizeFor(1)) return []
  return [
    `the volumes (${sizeText(volumesDisk.usedBytes)} in ${volumesDisk.usedInodes} files) do not ` +
      `fit on a disk of ${wanted} MiB beside the images and the project's files: ` +
      `add --disk ${sizeFor(SUGGESTED_FILL)}, or remove files with mycelium data rm PATH`,
  ]
}
