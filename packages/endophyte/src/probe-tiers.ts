import type { AbortOptions } from '@mycelium/interface'
import {
  createBoottimeClock,
  createPrimary,
  createRegion,
  MemoryError,
  type TrackerTierName,
} from '@mycelium/ram'
import { createGuardedMachine, type GuestFiles } from './guarded-machine.ts'
import type { Machine } from './machine.ts'
import { DIRTY_LOG_QEMU_MAJOR_MAX } from './preload.ts'
import type { QemuProbe } from './qemu/probe.ts'

export interface TierProbe {
  /** Ways to find dirty pages that work here, best first. */
  readonly works: readonly TrackerTierName[]
  /** Those that do not, and why. */
  readonly rejected: readonly { readonly tier: TrackerTierName; readonly reason: string }[]
  /** How long one scan of the tier `hash` takes here, for each GiB of memory in use. */
  readonly hashMsPerGibibyte?: number
}

export interface TierProbeInit extends AbortOptions {
  /** What would run guests. Absent: only the memory of this process is tried. */
  readonly guests?: { readonly qemu: QemuProbe; readonly guest: GuestFiles }
}

/** Best first. */
const TIERS: readonly TrackerTierName[] = ['async', 'sync', 'log', 'hash', 'shadow']
/** The smallest guest; nothing of it is ever run. */
const GUEST_BYTES = 64 * 1_048_576
const REGION_BYTES = 1_048_576
/** The memory on which `hash` is timed: enough for all threads, and beyond most caches. */
const TIMED_BYTES = 128 * 1_048_576
const TIMED_SCANS = 3

const NO_LOG =
  `it needs a QEMU up to version ${DIRTY_LOG_QEMU_MAJOR_MAX} that was built with modules, ` +
  'as distributions build it, and is not started by a script'

/**
 * Lets the tracker test each of its ways on a real QEMU, started as one for a guest is (its user,
 * its sandbox, its guard) and never run: what this process may do may be forbidden there. Takes
 * 0.1 s. Where `hash` is the best tier, it also times that.
 *
 * Rejects with what keeps QEMU or the tracker from starting at all, as `ERR_ENDOPHYTE_NO_GUARD`,
 * `ERR_ENDOPHYTE_QEMU_START` or `ERR_RAM_NO_ADDON`.
 */
export async function probeTiers({ guests, signal }: TierProbeInit = {}): Promise<TierProbe> {
  signal?.throwIfAborted()
  if (guests === undefined) {
    using region = createRegion({ bytes: REGION_BYTES, name: 'mycelium-probe' })
    return await tryEach({ region, writer: undefined }, signal)
  }
  await using machine = createGuardedMachine(
    {
      ...guests,
      accelerator: 'tcg', // makes no difference to memory, and is everywhere
      kernelArguments: '',
      memoryBytes: GUEST_BYTES,
    },
    'run',
  )
  await machine.start()
  return await tryEach(machine, signal)
}

async function tryEach(
  { region, writer }: Pick<Machine, 'region' | 'writer'>,
  signal: AbortSignal | undefined,
): Promise<TierProbe> {
  const works: TrackerTierName[] = []
  const rejected: { tier: TrackerTierName; reason: string }[] = []
  for (const tier of TIERS) {
    signal?.throwIfAborted()
    if (tier === 'log' && writer?.logSocketFd === undefined) {
      rejected.push({ tier, reason: writer ? NO_LOG : 'it was not tried, for lack of a guest' })
      continue
    }
    try {
      await tryTier({ region, writer }, tier)
      works.push(tier)
    } catch (error) {
      if (!(error instanceof MemoryError)) throw error
      const { message } = error.cause instanceof Error ? error.cause : error
      rejected.push({ tier, reason: message.replaceAll(`process ${writer?.pid}`, 'QEMU') })
    }
  }
  return { works, rejected, ...(works[0] === 'hash' && { hashMsPerGibibyte: await timeHash() }) }
}

async function tryTier(
  { region, writer }: Pick<Machine, 'region' | 'writer'>,
  tier: TrackerTierName,
): Promise<void> {
  const clock = createBoottimeClock()
  await using primary = createPrimary({ region, clock }, { tier, ...(writer && { writer }) })
  await primary.start()
}

/** Returns the milliseconds per GiB of the fastest scan: the others met other work. */
async function timeHash(): Promise<number> {
  const clock = createBoottimeClock()
  using region = createRegion({ bytes: TIMED_BYTES, name: 'mycelium-probe' })
  region.buffer.fill(1)
  await using primary = createPrimary({ region, clock }, { tier: 'hash', copiedPart: 0 })
  await primary.start()
  const epoch = await primary.beginEpoch()
  let fastestMs = Infinity
  for (let scan = 0; scan < TIMED_SCANS; scan++) {
    const startedAt = clock.now()
    await epoch.capture()
    fastestMs = Math.min(fastestMs, clock.now() - startedAt)
  }
  epoch.abandon()
  return (fastestMs * 2 ** 30) / TIMED_BYTES
}
