/** Reads a guest's use of disk and memory from the output of a probe, and describes it. */
import { EngineRefusedError } from '../../errors.ts'
import { silentShareMessages } from '../shares/silent-shares.ts'

/** The share of a disk or of the memory from which the owner is warned. */
const WARNING_PERCENT_MIN = 80
/** A disk with less room is full. PostgreSQL already stops when it cannot have 16 MiB at once. */
const FREE_BYTES_MIN = 32 * 2 ** 20
const FREE_INODES_MIN = 32
const PAGE_BYTES = 4_096

/** The use of a disk. The totals are what services can have, and so exclude the reserve. */
export interface DiskUsage {
  readonly usedBytes: number
  readonly totalBytes: number
  readonly usedInodes: number
  readonly totalInodes: number
  /** It is 0 in a guest whose system keeps no reserve. */
  readonly reserveBytes: number
}

/** What a project's guest uses at one moment. */
export interface ProjectUsage {
  readonly disk: DiskUsage
  /** Present if the volumes have their own disk, as with `--survive restart`. */
  readonly volumesDisk?: DiskUsage | undefined
  /** The part of `disk` that images take. */
  readonly imagesBytes: number
  /** The guest's memory. Caches that the kernel can drop do not count as used. */
  readonly memory: { readonly usedBytes: number; readonly totalBytes: number }
  /** The memory of each running container, by its id. */
  readonly containerMemoryBytes: Readonly<Record<string, number>>
  /** The problem of each share whose server does not answer the guest, by the share's name. */
  readonly silentShares: Readonly<Record<string, string>>
}

/** The part of the usage that is cheap enough to measure in the background. */
export type ProjectRoom = Pick<ProjectUsage, 'disk' | 'volumesDisk' | 'silentShares'>

/** What a guest lacks, as clauses such as `its disk is 85 % full`. */
export interface Shortages {
  readonly fullDisks: readonly string[]
  readonly fillingDisks: readonly string[]
  readonly silentShares: readonly string[]
}

/** The probe's mounts. The guest's `reserve.c` writes a file for each disk into the last one. */
export const PROBE_BINDS: readonly string[] = [
  '/srv:/disk:ro',
  '/var/lib/docker/volumes:/volumes:ro',
  '/run/mycelium-reserve:/reserve:ro',
]

/** Prints lines that each have a name and some numbers. */
export const PROBE_SCRIPT: string = [
  "stat -f -c '%n %S %b %f %a %c %d' /disk /volumes",
  "stat -c 'device%n %d' /disk /volumes",
  'grep -Hs . /reserve/data /reserve/scratch',
  'grep ^Mem /proc/meminfo',
  'grep ^balloon_ /proc/vmstat || :',
].join('; ')

/** @throws {EngineRefusedError} if a figure is missing from the output of {@link PROBE_SCRIPT} */
export function parseProbe(
  lines: readonly string[],
): Pick<ProjectUsage, 'disk' | 'volumesDisk' | 'memory'> {
  const rows = lines.map((line) => line.split(/[:\s]+/))
  const find = (name: string): number[] | undefined =>
    rows
      .find(([first]) => first === name)
      ?.filter((word) => /^\d+$/.test(word))
      .map(Number)
  const get = (name: string): [number, ...number[]] => {
    const [first, ...rest] = find(name) ?? []
    if (first === undefined) throw new EngineRefusedError(`the guest does not report ${name}`)
    return [first, ...rest]
  }
  const totalBytes = get('MemTotal')[0] * 1024
  // `MemTotal` lacks the pages in the balloon, which the guest gets when it needs them.
  const [[inflated = 0] = [], [deflated = 0] = []] = ['balloon_inflate', 'balloon_deflate'].map(
    find,
  )
  return {
    disk: diskOf(get('/disk'), { reserve: find('/reserve/data') }),
    ...(get('device/disk')[0] !== get('device/volumes')[0] && {
      volumesDisk: diskOf(get('/volumes'), { reserve: find('/reserve/scratch') }),
    }),
    memory: {
      usedBytes: totalBytes - get('MemAvailable')[0] * 1024,
      totalBytes: totalBytes + (inflated - deflated) * PAGE_BYTES,
    },
  }
}

function diskOf(
  [blockBytes = 0, blocks = 0, free = 0, available = 0, inodes = 0, freeInodes = 0]: number[],
  { reserve: [reserveBytes = 0, reserveInodes = 0] = [] }: { reserve: number[] | undefined },
): DiskUsage {
  const usedBytes = (blocks - free) * blockBytes
  const usedInodes = inodes - freeInodes
  return {
    usedBytes,
    totalBytes: usedBytes + Math.max(0, available * blockBytes - reserveBytes),
    usedInodes,
    totalInodes: usedInodes + Math.max(0, freeInodes - reserveInodes),
    reserveBytes,
  }
}

/** Formats a size as `340 MiB` or `1.5 GiB`. */
export function sizeText(bytes: number): string {
  const mebibytes = Math.round(bytes / 2 ** 20)
  return mebibytes < 1024 ? `${mebibytes} MiB` : `${(mebibytes / 1024).toFixed(1)} GiB`
}

type Share = ProjectUsage['memory']
type GuestUsage = Omit<ProjectUsage, 'containerMemoryBytes' | 'silentShares'>

function percentOf({ usedBytes, totalBytes }: Share): number {
  return totalBytes === 0 ? 0 : Math.round((100 * usedBytes) / totalBytes)
}

/** Returns the line of `ps` that shows the usage. */
export function usageText({ disk, volumesDisk, imagesBytes, memory }: GuestUsage): string {
  const share = (one: Share): string =>
    `${sizeText(one.usedBytes)} of ${sizeText(one.totalBytes)} (${percentOf(one)} %)`
  return [
    `disk: ${share(disk)}, of which images ${sizeText(imagesBytes)}`,
    ...(volumesDisk ? [`volumes: ${share(volumesDisk)}`] : []),
    `memory: ${share(memory)}`,
  ].join('; ')
}

/** Returns the disks that are full or nearly so, and the shares that do not answer. */
export function shortagesOf(
  { disk, volumesDisk, silentShares }: ProjectRoom,
  services: Parameters<typeof silentShareMessages>[1],
): Shortages {
  const disks = [
    { subject: 'its disk', ...disk },
    ...(volumesDisk ? [{ subject: 'the disk of its volumes', ...volumesDisk }] : []),
  ]
  const messageOf = (one: (typeof disks)[number]): string => {
    const [bytes, inodes] = [percentOf(one), inodesPercentOf(one)]
    const state =
      bytes >= inodes ? `is ${bytes} % full` : `has ${inodes} % of the files that it can hold`
    return `${one.subject} ${state}`
  }
  return {
    fullDisks: disks.filter(isFull).map(messageOf),
    fillingDisks: disks.filter((one) => isFilling(one) && !isFull(one)).map(messageOf),
    silentShares: silentShareMessages(silentShares, services),
  }
}

/** Returns further advice for a disk that is nearly full, and a warning for the memory. */
export function usageWarnings(
  project: string,
  { disk, volumesDisk = disk, memory }: GuestUsage,
): string[] {
  const warnings: string[] = []
  if ([disk, volumesDisk].some(isFilling)) {
    warnings.push(
      'The commands cp and data rm move files out. ' +
        `To see what takes the space: mycelium data volumes ${project}`,
    )
  }
  if (warnings.length > 0 && disk.reserveBytes === 0) {
    warnings.push(
      'Its guest keeps no reserve for repairing a full disk. ' +
        `To add one: mycelium update ${project} --only system`,
    )
  }
  if (percentOf(memory) >= WARNING_PERCENT_MIN)
    warnings.push(`Its memory is ${percentOf(memory)} % full. Deploy it with a larger --memory.`)
  return warnings
}

function inodesPercentOf({ usedInodes, totalInodes }: DiskUsage): number {
  return percentOf({ usedBytes: usedInodes, totalBytes: totalInodes })
}

function isFilling(disk: DiskUsage): boolean {
  return Math.max(percentOf(disk), inodesPercentOf(disk)) >= WARNING_PERCENT_MIN
}

/** True if a disk has no room left for the services. */
function isFull({ usedBytes, totalBytes, usedInodes, totalInodes }: DiskUsage): boolean {
  return totalBytes - usedBytes < FREE_BYTES_MIN || totalInodes - usedInodes < FREE_INODES_MIN
}
