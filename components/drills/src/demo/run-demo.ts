import { accessSync, constants, statSync } from 'node:fs'
import { freemem } from 'node:os'
import { dirname } from 'node:path'
import { NotReadyError, UsageError } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import { probeAccelerator, probeQemu, probeTiers, type QemuProbe } from '@mycelium/endophyte'
import { type GuestImage, prepareGuestImage } from '@mycelium/images'
import { messageOf } from '@mycelium/interface/errors'
import { createBoottimeClock, type TrackerTierName } from '@mycelium/ram'
import { Demo } from './demo.ts'
import { createDemoFolder, sweepDemoFolders } from './folder.ts'
import type { DemoOptions } from './options.ts'
import { type DemoReport, describeReport } from './report.ts'

/**
 * Runs the memory drill. Resolves with the exit code, 0 if the guest survived every kill intact.
 */
export async function runDemo(options: DemoOptions, context: CommandContext): Promise<number> {
  const report = await drillMemory(options, context)
  for (const line of describeReport(report)) context.progress(line)
  context.result(report.schema, report, () => [])
  return report.ok ? 0 : 1
}

/** Runs the memory drill, and removes its processes and files before it settles. */
export async function drillMemory(
  options: DemoOptions,
  context: CommandContext,
): Promise<DemoReport> {
  const { signal, progress } = context
  signal.throwIfAborted()
  checkOptions(options)
  if (options.log !== undefined) checkLog(options.log)
  await sweepDemoFolders()
  await using folder = await createDemoFolder()
  const clock = createBoottimeClock()
  const qemu = await probeQemu({ signal })
  const image = await prepareGuestImage({ signal, onProgress: progress })
  if (options.tier !== undefined) await checkTier(options.tier, { qemu, guest: image, signal })
  const { accelerator, reason } = await probeAccelerator({ qemu, image, signal })
  progress(`${qemu.binary}, ${accelerator}: ${reason}`)
  await using demo = new Demo(
    { clock, context, qemu, accelerator, guest: image, folder: folder.path },
    options,
  )
  return await demo.run()
}

/** The copies of guest memory: the guest's own, the last checkpoint, and the standby's image. */
const COPIES = 3

/** The MiB that the guest's kernel and file system need in addition to the load. */
export const GUEST_OVERHEAD_MIB = 64

const PAGES_PER_MIB = 256

/**
 * The highest load, about 4 GiB a second. An emulated guest writes 1.2 million pages a second on an
 * x86-64 server. One with KVM writes more, which no link would carry.
 */
const PAGES_PER_SECOND_MAX = 1_000_000

function checkOptions({ memory, workingSet, load, interval }: DemoOptions): void {
  if (workingSet > memory - GUEST_OVERHEAD_MIB) {
    throw new UsageError(
      `--working-set must be at most ${memory - GUEST_OVERHEAD_MIB} MiB with --memory ${memory}, ` +
        `got ${workingSet}`,
    )
  }
  const byInterval = (PAGES_PER_SECOND_MAX / 1_000) * interval
  const byWorkingSet = workingSet * PAGES_PER_MIB
  const loadMax = Math.min(byInterval, byWorkingSet)
  if (load > loadMax) {
    const why = byInterval < byWorkingSet ? `interval ${interval}` : `working-set ${workingSet}`
    throw new UsageError(`--load must be at most ${loadMax} pages with --${why}, got ${load}`)
  }
  const availableMib = Math.floor(freemem() / 2 ** 20)
  if (memory > availableMib / COPIES) {
    throw new NotReadyError(
      `--memory ${memory} needs ${memory * COPIES} MiB for ${COPIES} copies, but only ` +
        `${availableMib} MiB are available`,
    )
  }
}

/** Rejects a tier that does not work here, before any host is started. */
async function checkTier(
  tier: TrackerTierName,
  { signal, ...guests }: { qemu: QemuProbe; guest: GuestImage; signal: AbortSignal },
): Promise<void> {
  const { works, rejected } = await probeTiers({ guests, signal })
  if (works.includes(tier)) return
  const reason = rejected.find((one) => one.tier === tier)?.reason ?? 'unknown'
  throw new NotReadyError(
    `--tier ${tier} does not work here (${reason}); these do: ${works.join(', ') || 'none'}`,
  )
}

/** Treats a log that certainly cannot be opened as a usage error. Later errors are tolerated. */
function checkLog(path: string): void {
  try {
    accessSync(dirname(path), constants.W_OK | constants.X_OK)
    const status = statSync(path, { throwIfNoEntry: false })
    if (status?.isDirectory() === true) throw new UsageError(`--log ${path} is a directory`)
    // A slow or missing reader would block the end of the demo.
    if (status?.isFIFO() === true || status?.isSocket() === true) {
      throw new UsageError(`--log ${path} is a pipe; give a file`)
    }
  } catch (error) {
    if (error instanceof UsageError) throw error
    throw new UsageError(`--log ${path}: ${messageOf(error)}`)
  }
}
