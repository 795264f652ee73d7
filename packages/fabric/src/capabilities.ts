import { createHash } from 'node:crypto'
import { access, constants, readFile, statfs } from 'node:fs/promises'
import { arch, availableParallelism, release } from 'node:os'
import { createSystemClock } from '@mycelium/interface/system'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { FabricCapabilitiesError } from './errors.ts'
import { measureMemory } from './machine-memory.ts'

/** A machine's measured capabilities. It is sent as JSON; all numbers are non-negative integers. */
export interface CapabilityRecord {
  readonly version: 1
  readonly measuredAtUnixMs: number
  /** The CPU architecture as Node names it, such as `x64` or `arm64`. */
  readonly architecture: string
  /** The kernel release. */
  readonly kernel: string
  readonly processor: {
    /** The number of threads that this process can run in parallel. */
    readonly cores: number
    /** The cgroup's CPU quota in thousandths of a core, or `cores` x 1,000 without a limit. */
    readonly coresPerMille: number
    /** The single-thread SHA-256 speed in MiB/s. It serves only to compare machines. */
    readonly hashMibPerSecond: number
    /** True if `/dev/kvm` can be opened, so that VMs run at full speed. */
    readonly hasKvm: boolean
  }
  /** The memory in bytes, capped by the cgroup's limit. */
  readonly memory: { readonly totalBytes: number; readonly availableBytes: number }
  /** The space of the file system that holds the node's data, in bytes. */
  readonly disk: { readonly totalBytes: number; readonly availableBytes: number }
}

export interface MeasureInit extends AbortOptions {
  /** A directory on the file system to measure. */
  readonly folder: string
  /**
   * How long the CPU is measured, in ms, in bursts of a few ms.
   * @default 50
   */
  readonly processorMs?: number
}

const HASH_BYTES = 2 ** 20
const PROCESSOR_MS_DEFAULT = 50
const CGROUP = '/sys/fs/cgroup'

/**
 * Measures this machine. It takes about `processorMs`, in bursts that keep the event loop
 * responsive.
 *
 * Rejects with the file system's error if `folder` does not exist.
 */
export async function measureCapabilities(
  { clock = createSystemClock() }: { readonly clock?: Clock },
  { folder, processorMs = PROCESSOR_MS_DEFAULT, signal }: MeasureInit,
): Promise<CapabilityRecord> {
  signal?.throwIfAborted()
  const disk = await statfs(folder)
  const cores = availableParallelism()
  const hashMibPerSecond = await measureHash(clock, processorMs, signal)
  const [quotaPerMille, hasKvm] = await Promise.all([cpuQuota(), kvm()])
  return {
    version: 1,
    measuredAtUnixMs: Math.floor(clock.unixMs()),
    architecture: arch(),
    kernel: release(),
    processor: {
      cores,
      coresPerMille: Math.min(cores * 1_000, quotaPerMille ?? Infinity),
      hashMibPerSecond,
      hasKvm,
    },
    memory: measureMemory(),
    disk: { totalBytes: disk.blocks * disk.bsize, availableBytes: disk.bavail * disk.bsize },
  }
}

async function measureHash(
  clock: Clock,
  processorMs: number,
  signal: AbortSignal | undefined,
): Promise<number> {
  const block = new Uint8Array(HASH_BYTES)
  let blocks = 0
  let spentMs = 0
  do {
    signal?.throwIfAborted()
    const startedAt = clock.now()
    createHash('sha256').update(block).digest()
    spentMs += clock.now() - startedAt
    blocks++
    await new Promise(setImmediate)
  } while (spentMs < processorMs && blocks < 10 * processorMs)
  return Math.floor((blocks * 1_000) / Math.max(spentMs, 1))
}

/** Returns the cgroup's CPU quota in thousandths of a core, or `undefined` without a limit. */
async function cpuQuota(): Promise<number | undefined> {
  const [, quota, period] = /^(\d+) (\d+)$/m.exec(await textOf(`${CGROUP}/cpu.max`)) ?? []
  if (quota === undefined || period === undefined) return undefined
  return Math.max(1, Math.floor((Number(quota) * 1_000) / Number(period)))
}

async function kvm(): Promise<boolean> {
  try {
    await access('/dev/kvm', constants.R_OK | constants.W_OK)
    return true
  } catch {
    return false
  }
}

/** Reads a file, or returns an empty string if it cannot, for example without cgroups. */
export async function textOf(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8')
  } catch {
    return ''
  }
}

const NAME_CHARS_MAX = 128

/**
 * Validates an untrusted record. It must have exactly the fields of {@link CapabilityRecord}, with
 * valid types and values.
 *
 * @throws `ERR_FABRIC_CAPABILITIES`, naming the invalid field
 */
export function parseCapabilities(value: unknown): CapabilityRecord {
  const record = fieldsOf('record', value, [
    'version',
    'measuredAtUnixMs',
    'architecture',
    'kernel',
    'processor',
    'memory',
    'disk',
  ])
  if (record['version'] !== 1) throw new FabricCapabilitiesError('version', 'must be 1')
  const processor = fieldsOf('processor', record['processor'], [
    'cores',
    'coresPerMille',
    'hashMibPerSecond',
    'hasKvm',
  ])
  const cores = integer('processor.cores', processor['cores'], 1)
  const { hasKvm } = processor
  if (typeof hasKvm !== 'boolean') {
    throw new FabricCapabilitiesError('processor.hasKvm', 'must be a boolean')
  }
  return {
    version: 1,
    measuredAtUnixMs: integer('measuredAtUnixMs', record['measuredAtUnixMs']),
    architecture: text('architecture', record['architecture']),
    kernel: text('kernel', record['kernel']),
    processor: {
      cores,
      coresPerMille: integer(
        'processor.coresPerMille',
        processor['coresPerMille'],
        1,
        cores * 1_000,
      ),
      hashMibPerSecond: integer('processor.hashMibPerSecond', processor['hashMibPerSecond']),
      hasKvm,
    },
    memory: room('memory', record['memory']),
    disk: room('disk', record['disk']),
  }
}

function room(
  name: string,
  value: unknown,
): { readonly totalBytes: number; readonly availableBytes: number } {
  const fields = fieldsOf(name, value, ['totalBytes', 'availableBytes'])
  const totalBytes = integer(`${name}.totalBytes`, fields['totalBytes'])
  const availableBytes = integer(`${name}.availableBytes`, fields['availableBytes'], 0, totalBytes)
  return { totalBytes, availableBytes }
}

function fieldsOf(
  name: string,
  value: unknown,
  keys: readonly string[],
): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new FabricCapabilitiesError(name, 'must be an object')
  }
  const strange = Object.keys(value).find((key) => !keys.includes(key))
  if (strange !== undefined) throw new FabricCapabilitiesError(name, 'has an unknown field')
  return value as Readonly<Record<string, unknown>>
}

function integer(
  name: string,
  value: unknown,
  min = 0,
  max: number = Number.MAX_SAFE_INTEGER,
): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) {
    return value
  }
  throw new FabricCapabilitiesError(name, `must be an integer in ${min}..${max}`)
}

function text(name: string, value: unknown): string {
  if (typeof value === 'string' && value.length >= 1 && value.length <= NAME_CHARS_MAX) return value
  throw new FabricCapabilitiesError(name, `must be 1..${NAME_CHARS_MAX} characters`)
}
