import type { AbortOptions } from '@mycelium/interface'
import {
  createBoottimeClock,
  createPrimary,
  createRegion,
  MemoryError,
  type TrackerTierName,
} from '@mycelium/ram'
import { createGuardedMachine } from '../machine/guarded-machine.ts'
import type { GuestFiles } from '../machine/machine-init.ts'
import type { Machine } from '../machine/machine.ts'
import { SHIM_QEMU_MAJOR_MAX } from '../machine/shim.ts'
import type { QemuProbe } from '../qemu/probe.ts'

/** The result of {@link probeTiers}. */
export interface TierProbe {
  /** The methods of finding dirty pages that work here, the best first. */
  readonly works: readonly TrackerTierName[]
  /** The methods that do not work, with the reasons. */
  readonly rejected: readonly { readonly tier: TrackerTierName; readonly reason: string }[]
  /** How long one scan of the tier `hash` takes here, for each GiB of memory in use. */
  readonly hashMsPerGibibyte?: number
}

export interface TierProbeInit extends AbortOptions {
  /** The QEMU and guest files to test with. If absent, only this process's memory is tested. */
  readonly guests?: { readonly qemu: QemuProbe; readonly guest: GuestFiles }
}

/** All tiers, the best first. */
const TIERS: readonly TrackerTierName[] = ['async', 'sync', 'log', 'hash', 'shadow']
/** The smallest guest size. The guest never runs. */
const GUEST_BYTES = 64 * 1_048_576
const REGION_BYTES = 1_048_576
/** The memory on which `hash` is timed: enough for all threads, and beyond most caches. */
const TIMED_BYTES = 128 * 1_048_576
const TIMED_SCANS = 3

const NO_LOG =
  `it needs a QEMU up to version ${SHIM_QEMU_MAJOR_MAX} that was built with modules, ` +
  'as distributions build it, and is not started by a script'

/**
 * Tests each tracking tier on a paused QEMU with the user, sandbox and guard of a real guest,
 * because what this process may do can be forbidden there. It takes about 0.1 s. If `hash` is the
 * best tier, it also measures that.
 *
 * Rejects if QEMU or the tracker cannot start at all, for example with `ERR_ENDOPHYTE_NO_GUARD`,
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
      accelerator: 'tcg', // always available, and tracking is the same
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

/** Returns the milliseconds per GiB of the fastest scan, which other work disturbed least. */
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
