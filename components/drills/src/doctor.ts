/** Gathers the facts about this machine for `mycelium doctor`. */
import { constants } from 'node:fs'
import { open, readFile } from 'node:fs/promises'
import { arch, release } from 'node:os'
import { dirname } from 'node:path'
import { probeAccelerator, probeQemu, probeTiers } from '@mycelium/endophyte'
import { measureMemory } from '@mycelium/fabric'
import { hasPasst } from '@mycelium/gateway'
import { GuestImageError, prepareGuestImage, probeApt } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { checkGuestPath } from '@mycelium/lan'
import { type CheckResult, type DoctorFacts, type DoctorReport, examine } from './core/doctor.ts'
import { createDemoFolder } from './demo/folder.ts'
import { whyNotContained } from './drill/contained.ts'

export { renderReport } from './core/doctor.ts'
export type { DoctorReport } from './core/doctor.ts'

export interface DoctorOptions extends AbortOptions {
  /** Called with one line when something slow begins: the download of the guest image. */
  readonly onProgress?: (line: string) => void
  /** The status of the node that runs here. */
  readonly node?: DoctorFacts['node']
  /**
   * Decides whether `what` may be downloaded. It is called only if the guest is not in the cache.
   * @default it may
   */
  readonly mayDownload?: (what: string) => Promise<boolean>
}

/** The wait for the first byte of a download. It lets `doctor` end within 15 s when offline. */
const PATIENCE_MS = 7_000
const DOWNLOAD =
  'a Linux kernel for a test guest (about 30 MB) and, if they are outdated, ' +
  "the lists of packages (10 to 40 MB) from apt's servers"
/** CAP_SYS_PTRACE of linux/capability.h. */
const CAP_SYS_PTRACE = 19n
/** The flag for an unnamed file, as used for QEMU's device state. Node has no constant for it. */
const O_TMPFILE = 0o20_000_000 | constants.O_DIRECTORY
/** Maps Node's architecture names to the kernel's. */
const MACHINES: Readonly<Record<string, string>> = { x64: 'x86_64', arm64: 'aarch64' }

/**
 * Examines this machine. It installs nothing, but it builds the demo guest's image into the cache
 * if it may, since only that proves that it can be built. Rejects only on abort.
 */
export async function doctor(options: DoctorOptions = {}): Promise<DoctorReport> {
  options.signal?.throwIfAborted()
  // It comes first, because the other checks would take CPU time from it.
  const guestPath = await attempt(() => checkGuestPath(options))
  const [guest, system] = await Promise.all([findGuest(options), findSystem()])
  options.signal?.throwIfAborted()
  return examine({ ...guest, ...system, guestPath, node: options.node })
}

type GuestFacts = Pick<
  DoctorFacts,
  'qemu' | 'guestImage' | 'isOffline' | 'isDeclined' | 'accelerator' | 'tiers'
>

/** Finds QEMU, the test guest, the accelerator and the tiers. */
export async function findGuest(options: DoctorOptions): Promise<GuestFacts> {
  const { signal, onProgress, mayDownload } = options
  const abortable = signal ? { signal } : {}
  const qemu = await attempt(() => probeQemu(abortable))
  const init = { ...abortable, ...(onProgress && { onProgress }), patienceMs: PATIENCE_MS }
  let isDeclined = false
  const beforeDownload = async (): Promise<void> => {
    isDeclined = (await mayDownload?.(DOWNLOAD)) === false
    if (!isDeclined) return
    const reason = `it needs a download of ${DOWNLOAD}`
    throw new GuestImageError({ reason, fix: 'mycelium doctor --download' })
  }
  const preparing = prepareGuestImage({ ...init, beforeDownload })
  const image = await attempt(() => preparing)
  const isOffline = await preparing.then(
    () => false,
    (error: unknown) => error instanceof GuestImageError && error.isOffline,
  )
  const guests =
    'value' in qemu && 'value' in image ? { qemu: qemu.value, guest: image.value } : undefined
  const accelerator =
    guests && (await probeAccelerator({ ...abortable, qemu: guests.qemu, image: guests.guest }))
  const tiers = await attempt(() => probeTiers({ ...abortable, ...(guests && { guests }) }))
  return {
    qemu: map(
      qemu,
      ({ binary, version: { major, minor, micro } }) => `${binary} ${major}.${minor}.${micro}`,
    ),
    guestImage: map(image, ({ kernelPackage }) => kernelPackage),
    isOffline,
    isDeclined,
    accelerator: accelerator && {
      name: accelerator.accelerator,
      reason: accelerator.reason,
      fix: accelerator.fix,
    },
    tiers,
  }
}

async function findSystem(): Promise<Omit<DoctorFacts, keyof GuestFacts>> {
  const [status, scope, maps, clock] = await Promise.all([
    read('/proc/self/status'),
    read('/proc/sys/kernel/yama/ptrace_scope'),
    read('/proc/self/smaps'),
    read('/sys/devices/system/clocksource/clocksource0/current_clocksource'),
  ])
  const capabilities = BigInt(`0x${/^CapEff:\s*([\da-f]+)$/m.exec(status)?.[1] ?? '0'}`)
  const pageKilobytes = /^KernelPageSize:\s*(\d+) kB$/m.exec(maps)?.[1]
  return {
    kernelRelease: release(),
    architecture: MACHINES[arch()] ?? arch(),
    pageBytes: pageKilobytes === undefined ? undefined : Number(pageKilobytes) * 1_024,
    clockSource: clock.trim() || undefined,
    ptraceScope: scope === '' ? undefined : Number(scope),
    mayTraceAll: (capabilities & (1n << CAP_SYS_PTRACE)) !== 0n,
    isRoot: process.getuid?.() === 0,
    memoryAvailableBytes: measureMemory().availableBytes,
    temporaryFolder: await attempt(async () => {
      await using folder = await createDemoFolder()
      return dirname(folder.path)
    }),
    apt: await attempt(probeApt),
    whyNoNetwork: whyNotContained(),
    hasPasst: hasPasst(),
    memoryFile: await attempt(async () => {
      const file = await open('/dev/shm', constants.O_RDWR | O_TMPFILE, 0o600)
      await file.close()
      return true as const
    }),
  }
}

async function attempt<Value>(work: () => Promise<Value>): Promise<CheckResult<Value>> {
  try {
    return { value: await work() }
  } catch (error) {
    const problem = messageOf(error)
    const { fix } = error as { readonly fix?: unknown }
    return typeof fix === 'string' ? { problem: withoutFix(problem, fix), fix } : { problem }
  }
}

/** Strips the fix from the end of an error message, because a check shows it separately. */
function withoutFix(message: string, fix: string): string {
  if (!message.endsWith(fix)) return message
  return message.slice(0, -fix.length).replace(/\. To [a-z ]+: $/, '')
}

function map<From, To>(finding: CheckResult<From>, change: (value: From) => To): CheckResult<To> {
  return 'value' in finding ? { value: change(finding.value) } : finding
}

async function read(path: string): Promise<string> {
  return await readFile(path, 'utf8').catch(() => '')
}
