/** Finds the memory that a service's settings ask for, apart from its limit. */
import type { ComposeService } from '../model/project-source.ts'

const MEBIBYTE = 2 ** 20
const UNITS: Readonly<Record<string, number>> = { k: 2 ** 10, m: 2 ** 20, g: 2 ** 30, t: 2 ** 40 }

/** The options that size a heap or a buffer, each with the bytes of a number without a unit. */
const HEAP_OPTIONS: readonly (readonly [name: string, unitBytes: number])[] = [
  ['-Xm[sx]', 1],
  ['--max[-_]old[-_]space[-_]size[= ]', MEBIBYTE],
  ['\\bGOMEMLIMIT=', 1],
  ['shared_buffers ?= ?', 8_192],
  ['innodb[-_]buffer[-_]pool[-_]size[= ]', 1],
  ['--maxmemory[= ]', 1],
  ['--wiredTigerCacheSizeGB[= ]', 2 ** 30],
  ['(?:HEAP(?:_?SIZE|_MAX(?:_+SIZE)?)?|(?:^|JVM_)(?:INIT_|MAX_|MAXIMUM_)?MEMORY)=', MEBIBYTE],
]
const HEAP_PATTERNS = HEAP_OPTIONS.map(
  ([name, unitBytes]) =>
    [new RegExp(`${name}(\\d+(?:\\.\\d+)?)([kmgt]?)`, 'gim'), unitBytes] as const,
)
/** A larger number is a mistake in the unit, and no guest could have that size anyway. */
const HEAP_MEBIBYTES_MAX = 262_144

const bytesOf = ([, digits, unit = '']: RegExpMatchArray, unitBytes: number): number =>
  Number(digits) * (UNITS[unit.toLowerCase()] ?? unitBytes)

/** Returns the largest heap or buffer in the service's environment and command, or 0. */
export function heapMebibytesOf(service: ComposeService): number {
  const text = [
    ...Object.entries(service.environment ?? {}).map(([name, value]) => `${name}=${value}`),
    [service['entrypoint'], service['command']].flat().join(' '),
  ].join('\n')
  return HEAP_PATTERNS.flatMap(([pattern, unitBytes]) =>
    [...text.matchAll(pattern)].map((match) => Math.ceil(bytesOf(match, unitBytes) / MEBIBYTE)),
  ).reduce((most, one) => (one > HEAP_MEBIBYTES_MAX ? most : Math.max(most, one)), 0)
}

/** Returns how much the service may put into `/dev/shm` and its tmpfs mounts of a stated size. */
export function tmpfsMebibytesOf(service: ComposeService): number {
  const mounts = (service.volumes ?? []) as readonly { tmpfs?: { size?: string | number } }[]
  const options = [service['tmpfs']].flat().join(' ')
  const sizes = [
    ...[service['shm_size'], ...mounts.map(({ tmpfs }) => tmpfs?.size)].map(Number),
    ...[...options.matchAll(/\bsize=(\d+)([kmgt]?)(?![\d%])/gi)].map((match) => bytesOf(match, 1)),
  ]
  return Math.ceil(sizes.reduce((sum, bytes) => sum + (bytes || 0), 0) / MEBIBYTE)
}
