/** Measures the tracker on a QEMU that is started as for a VM, and runs programs/page-toucher.s. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { createGuardedMachine } from '../../../packages/endophyte/src/machine/guarded-machine.ts'
import { probeQemu, type QemuAccelerator } from '../../../packages/endophyte/src/index.ts'
import type { Machine } from '../../../packages/endophyte/src/machine/machine.ts'
import {
  createBoottimeClock,
  createPrimary,
  MemoryError,
  PAGE_BYTES,
  type RamPrimary,
  type TrackerTierName,
} from '../../../packages/ram/src/index.ts'
import { median } from '../../../test-support/statistics.ts'

/** The load of the guest in each round. */
export const PAGES_READ = 1_024
export const PAGES_WRITTEN = 50
/** The last page that it writes. */
const ROUND_AT = 0x100_0000 + (PAGES_WRITTEN - 1) * 2 * PAGE_BYTES
/** The first checkpoints protect all memory once, and do not count. */
const CHECKPOINTS = { first: 2, counted: 5 } as const
/** The firmware leaves paravirtual features on, whose pages KVM writes when the guest continues. */
const OTHER_PAGES_MAX = 2
const SCANS = 3
const TIERS: readonly TrackerTierName[] = ['async', 'sync', 'log', 'hash', 'shadow']
const ROUND_TIMEOUT_MS = 120_000

export interface Faults {
  /** The faults for which KVM made an entry in its page tables, or made one writable. */
  readonly fixed: number
  /** The exits that they took. A fault that waits for the tier `sync` takes two. */
  readonly exits: number
}

const clock = createBoottimeClock()

/** Resolves when the guest has touched all of its memory, and is paused. */
export async function startPageToucher(
  accelerator: QemuAccelerator,
  { kernel, mebibytes }: { readonly kernel: string; readonly mebibytes: number },
): Promise<Machine> {
  const machine = createGuardedMachine(
    {
      qemu: await probeQemu(),
      accelerator,
      guest: { kernelPath: kernel, initrdPath: kernel },
      kernelArguments: '',
      memoryBytes: mebibytes * 2 ** 20,
    },
    'run',
  )
  try {
    await machine.start()
    await runRound(machine)
    return machine
  } catch (error) {
    await machine[Symbol.asyncDispose]()
    throw error
  }
}

/** Lets the guest do at least one whole round, and pauses it as a checkpoint does. */
async function runRound(machine: Machine): Promise<void> {
  const { buffer } = machine.region
  const round = (): number => new DataView(buffer.buffer).getUint32(ROUND_AT, true)
  const wanted = round() + 2
  const deadline = clock.now() + ROUND_TIMEOUT_MS
  await machine.cont()
  while (round() < wanted) {
    assert(clock.now() < deadline, 'the guest does not run')
    await setTimeout(1)
  }
  await machine.stopAndSaveState().state
}

async function track(
  machine: Machine,
  tier: TrackerTierName,
  usesKvm?: boolean,
): Promise<RamPrimary> {
  assert(machine.writer)
  const writer = { ...machine.writer, ...(usesKvm !== undefined && { usesKvm }) }
  const primary = createPrimary({ region: machine.region, clock }, { tier, writer })
  await primary.start()
  return primary
}

/** Resolves to the number of dirty pages. */
async function scan(primary: RamPrimary): Promise<number> {
  const epoch = await primary.beginEpoch()
  const pages = await epoch.capture()
  epoch.abandon()
  return pages
}

/**
 * Resolves to KVM's mean number of faults per checkpoint. Rejects if the tier finds too few or too
 * many pages.
 *
 * @param usesKvm - false has the tracker scan as it does for a writer without KVM
 */
export async function countFaults(
  machine: Machine,
  tier: TrackerTierName,
  usesKvm?: boolean,
): Promise<Faults> {
  await using primary = await track(machine, tier, usesKvm)
  for (let count = 0; count < CHECKPOINTS.first; count++) {
    await runRound(machine)
    await scan(primary)
  }
  const before = readFaults()
  for (let count = 0; count < CHECKPOINTS.counted; count++) {
    await runRound(machine)
    const others = (await scan(primary)) - PAGES_WRITTEN
    assert(others >= 0 && others <= OTHER_PAGES_MAX, `${tier} found ${others} pages too many`)
  }
  const after = readFaults()
  const mean = (key: keyof Faults): number => (after[key] - before[key]) / CHECKPOINTS.counted
  return { fixed: mean('fixed'), exits: mean('exits') }
}

/** Reads KVM's counters, which are sums over all of its guests. */
function readFaults(): Faults {
  const read = (name: string): number =>
    Number(readFileSync(`/sys/kernel/debug/kvm/${name}`, 'utf8'))
  return { fixed: read('pf_fixed'), exits: read('pf_taken') }
}

/** Returns a line for each size of memory: the median time of a scan, for each tier that works. */
export async function describeScanCosts(
  accelerator: QemuAccelerator,
  kernel: string,
): Promise<readonly string[]> {
  const lines: string[] = []
  for (const mebibytes of [256, 1_024]) {
    await using machine = await startPageToucher(accelerator, { kernel, mebibytes })
    const costs: string[] = []
    for (const tier of TIERS) costs.push(`${tier} ${await describeScanCost(machine, tier)}`)
    lines.push(
      `one scan of ${mebibytes} MiB in use, ${PAGES_WRITTEN} pages dirty: ${costs.join(', ')}`,
    )
  }
  return lines
}

async function describeScanCost(machine: Machine, tier: TrackerTierName): Promise<string> {
  await using primary = await track(machine, tier).catch((error: unknown) => {
    if (error instanceof MemoryError) return undefined
    throw error
  })
  if (primary === undefined) return 'does not work'
  const samples: number[] = []
  for (let count = 0; count < SCANS; count++) {
    await runRound(machine)
    const startedAt = clock.now()
    await scan(primary)
    samples.push(clock.now() - startedAt)
  }
  return `${median(samples).toFixed(2)} ms`
}
