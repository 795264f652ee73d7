/** Turns the facts about a machine into the checks of `mycelium doctor`. It is pure, for tests. */
import { largestGuest } from '@mycelium/vms/core'
import { checkGateway, type GatewayFacts } from './gateway-check.ts'

/** The facts about one machine. A failed `CheckResult` has the reason, and possibly a fix. */
export interface DoctorFacts {
  /** `uname -r`. */
  readonly kernelRelease: string
  readonly architecture: string
  readonly pageBytes: number | undefined
  /** The current clock source, if the kernel reports it. */
  readonly clockSource: string | undefined
  /** The methods of finding dirty pages that passed their self-test here, the best first. */
  readonly tiers: CheckResult<{
    readonly works: readonly string[]
    readonly rejected: readonly { readonly tier: string; readonly reason: string }[]
    readonly hashMsPerGibibyte?: number
  }>
  /** The value of /proc/sys/kernel/yama/ptrace_scope. Undefined if the kernel has no Yama. */
  readonly ptraceScope: number | undefined
  /** This process has CAP_SYS_PTRACE. */
  readonly mayTraceAll: boolean
  readonly isRoot: boolean
  /** QEMU's path and version. */
  readonly qemu: CheckResult<string>
  /** The kernel package of the guest image, if the image could be prepared. */
  readonly guestImage: CheckResult<string>
  /** True if the guest image is missing because no package server sent anything. */
  readonly isOffline?: boolean
  /** True if the guest image is missing because its download was not allowed. */
  readonly isDeclined?: boolean
  /** The result of the KVM probe. Undefined if QEMU or the guest image is missing. */
  readonly accelerator:
    | { readonly name: 'kvm' | 'tcg'; readonly reason: string; readonly fix?: string | undefined }
    | undefined
  readonly memoryAvailableBytes: number | undefined
  /** The temporary directory, if a demo can use it. */
  readonly temporaryFolder: CheckResult<string>
  /** Whether guests and Compose can be downloaded here. */
  readonly apt?: CheckResult<unknown>
  /** Why no test network can be created here. Empty if one can. */
  readonly whyNoNetwork: string
  /** True if passt is installed. It connects projects to the Internet, and VMs without root. */
  readonly hasPasst: boolean
  readonly guestPath?: GatewayFacts['guestPath']
  /** Whether an unnamed file could be created in /dev/shm. */
  readonly memoryFile: CheckResult<true>
  /** The local node's status. Absent if no node responds. */
  readonly node?: NodeFacts | undefined
}

/** The parts of a node's status that the checks use. */
export interface NodeFacts {
  readonly members: readonly { readonly clockAheadMs?: number | undefined }[]
  readonly warnings?: readonly Readonly<Record<'name' | 'message' | 'fix', string>>[] | undefined
}

export type CheckResult<Value> =
  | { readonly value: Value }
  | { readonly problem: string; readonly fix?: string }

export type CheckStatus = 'ok' | 'warn' | 'fail'

export interface DoctorCheck {
  readonly name: string
  /** `warn`: it works, but worse than it could. `fail`: the demo cannot run. */
  readonly status: CheckStatus
  readonly detail: string
  /** What to do; absent if there is nothing to do. */
  readonly fix?: string
}

export interface DoctorReport {
  /** True if the demo can run here. */
  readonly ok: boolean
  readonly checks: readonly DoctorCheck[]
}

/**
 * The memory for three guests of 256 MiB (active, standby and next standby), each with 150 MiB for
 * QEMU, the host process and page copies.
 */
export const MEMORY_NEEDED_BYTES: number = 3 * (256 + 150) * 1_048_576
/** The memory for two guests, which is just enough for the demo's first failover. */
export const MEMORY_LEAST_BYTES: number = 2 * (256 + 150) * 1_048_576

const MEBIBYTE = 1_048_576
const GUEST_IMAGE = 'guest image'
/** Clock sources that cost a call into the hypervisor or a slow device each time. */
const SLOW_CLOCKS: readonly string[] = ['hpet', 'acpi_pm', 'pit', 'jiffies', 'refined-jiffies']

/** Runs all checks on the facts. */
export function examine(facts: DoctorFacts): DoctorReport {
  const checks = [
    checkKernel(facts),
    checkTiers(facts),
    checkPtrace(facts),
    checkQemu(facts),
    checkGuestImage(facts),
    ...checkApt(facts),
    checkAccelerator(facts),
    checkMemory(facts),
    checkMemoryFile(facts),
    checkNetwork(facts),
    checkGateway(facts),
    checkTemporaryFolder(facts),
    checkUser(facts),
    checkPageSize(facts),
    ...checkClockAndNode(facts),
  ]
  return { ok: checks.every(({ status }) => status !== 'fail'), checks }
}

/** One line for each check: status, name, what was found, what to do. */
export function renderReport(report: DoctorReport): string[] {
  const width = Math.max(...report.checks.map(({ name }) => name.length))
  const lines = report.checks.map(({ status, name, detail, fix }) => {
    const advice = fix === undefined ? '' : `  -> ${fix}`
    return `${status.padEnd(4)}  ${name.padEnd(width)}  ${detail}${advice}`
  })
  if (!report.ok) return [...lines, 'the demo cannot run here']
  const lacksGuest = report.checks.some((one) => one.name === GUEST_IMAGE && one.status !== 'ok')
  return [...lines, `the demo can run here${lacksGuest ? ' once its guest is downloaded' : ''}`]
}

function checkKernel({ kernelRelease, architecture, tiers }: DoctorFacts): DoctorCheck {
  const name = 'kernel'
  const [major = 0, minor = 0] = kernelRelease.split('.').map((part) => Number.parseInt(part, 10))
  const detail = `Linux ${kernelRelease}, ${architecture}`
  if (!['x86_64', 'aarch64'].includes(architecture)) {
    return { name, status: 'fail', detail, fix: 'use a 64-bit x86 or ARM machine' }
  }
  if ('problem' in tiers || hasFastTier(tiers.value.works)) return { name, status: 'ok', detail }
  // userfaultfd WP_ASYNC and PAGEMAP_SCAN came with 6.7, on arm64 write protection with 6.10.
  const minorNeeded = architecture === 'aarch64' ? 10 : 7
  const isNewEnough = major > 6 || (major === 6 && minor >= minorNeeded)
  const fix = isNewEnough
    ? 'use a kernel that is built with userfaultfd write protection, and allow userfaultfd'
    : `use Linux 6.${minorNeeded} or newer (Debian 13, or Debian 12 with bookworm-backports)`
  return { name, status: 'warn', detail: `${detail}: it does not report changed pages`, fix }
}

/** Whether the best tier finds changed pages without reading all memory. */
function hasFastTier([best = '']: readonly string[]): boolean {
  return ['async', 'sync', 'log'].includes(best)
}

function checkTiers({ tiers }: DoctorFacts): DoctorCheck {
  const name = 'dirty pages'
  if ('problem' in tiers) return failed(name, tiers)
  const { works, rejected, hashMsPerGibibyte } = tiers.value
  const tested = works.length === 1 ? 'which passed its self-test' : 'each passed its self-test'
  const working = `found by --tier ${works.join(', ')}, ${tested}`
  const detail = [working, ...rejected.map((one) => `not by ${one.tier}: ${one.reason}`)].join('; ')
  // The other tiers exist for comparison, so their failure is harmless.
  if (hasFastTier(works)) return { name, status: 'ok', detail }
  const cost =
    hashMsPerGibibyte === undefined
      ? ''
      : `each checkpoint pauses a guest for ${Math.ceil(hashMsPerGibibyte)} ms per GiB in use; `
  const fix =
    "install the distribution's QEMU 7.2 to 10, whose dirty log works on any kernel, or see " +
    'kernel; until then choose --survive disk'
  return { name, status: works.length === 0 ? 'fail' : 'warn', detail: `${cost}${detail}`, fix }
}

function checkPtrace({ ptraceScope, mayTraceAll }: DoctorFacts): DoctorCheck {
  const name = 'ptrace'
  const scope = ptraceScope === undefined ? 'no Yama' : `ptrace_scope ${ptraceScope}`
  // The host process is an ancestor of its QEMU, which scope 1 allows; scope 3 allows nobody.
  if (ptraceScope === undefined || ptraceScope < 2 || (ptraceScope === 2 && mayTraceAll)) {
    return { name, status: 'ok', detail: `${scope}: page tracking can attach to QEMU` }
  }
  return {
    name,
    status: 'warn',
    detail: `${scope}: page tracking uses a preloaded library instead`,
    fix: 'sudo sysctl kernel.yama.ptrace_scope=1',
  }
}

function checkQemu({ qemu }: DoctorFacts): DoctorCheck {
  const name = 'QEMU'
  return 'problem' in qemu ? failed(name, qemu) : { name, status: 'ok', detail: qemu.value }
}

function checkGuestImage({ guestImage, isOffline, isDeclined }: DoctorFacts): DoctorCheck {
  const name = GUEST_IMAGE
  if ('value' in guestImage)
    return { name, status: 'ok', detail: `${guestImage.value}, load program` }
  if (isDeclined) return { ...failed(name, guestImage), status: 'warn' }
  if (!isOffline) return failed(name, guestImage)
  const detail = `this machine seems to be offline, so there is ${guestImage.problem}`
  return { ...failed(name, guestImage), status: 'warn', detail }
}

/** A cached guest image hides the lack of apt until the first deploy or update. */
function checkApt({ apt, guestImage }: DoctorFacts): DoctorCheck[] {
  if (apt === undefined || 'value' in apt || 'problem' in guestImage) return []
  return [{ ...failed('apt', apt), status: 'warn' }]
}

function checkAccelerator({ accelerator }: DoctorFacts): DoctorCheck {
  const name = 'KVM'
  if (!accelerator) {
    return { name, status: 'warn', detail: 'not tried: QEMU or the guest image is missing' }
  }
  const {
    reason,
    fix = 'use a machine with hardware virtualisation, enabled in its firmware or hypervisor; ' +
      'nothing is needed for the demo',
  } = accelerator
  if (accelerator.name === 'kvm') return { name, status: 'ok', detail: reason }
  return {
    name,
    status: 'warn',
    detail: `not used, guests are emulated (slower): ${reason}`,
    fix,
  }
}

function checkMemory({ memoryAvailableBytes }: DoctorFacts): DoctorCheck {
  const name = 'memory'
  if (memoryAvailableBytes === undefined) {
    return { name, status: 'warn', detail: 'the kernel does not report free memory' }
  }
  const available = Math.floor(memoryAvailableBytes / MEBIBYTE)
  const detail =
    `${available} MiB available: runs a VM of up to ${largestGuest(available, 'active')} MiB, or ` +
    `is the standby for one of up to ${largestGuest(available, 'backup')} MiB`
  if (memoryAvailableBytes >= MEMORY_NEEDED_BYTES) return { name, status: 'ok', detail }
  const isTooSmall = memoryAvailableBytes < MEMORY_LEAST_BYTES
  return {
    name,
    status: isTooSmall ? 'fail' : 'warn',
    detail,
    fix:
      `free ${Math.ceil(MEMORY_NEEDED_BYTES / MEBIBYTE)} MiB for guests of 256 MiB, or use ` +
      'smaller guests',
  }
}

function checkNetwork({ whyNoNetwork }: DoctorFacts): DoctorCheck {
  const name = 'network'
  if (whyNoNetwork === '') {
    return { name, status: 'ok', detail: 'a test network can be created' }
  }
  return {
    name,
    status: 'warn',
    detail: `cannot create a test network: ${whyNoNetwork}`,
    fix: 'run the demo as root; otherwise it runs only the memory drill',
  }
}

function checkMemoryFile({ memoryFile }: DoctorFacts): DoctorCheck {
  const name = '/dev/shm'
  if ('problem' in memoryFile) return failed(name, memoryFile)
  return { name, status: 'ok', detail: 'supports unnamed files' }
}

function checkTemporaryFolder({ temporaryFolder }: DoctorFacts): DoctorCheck {
  const name = 'TMPDIR'
  if ('problem' in temporaryFolder) return failed(name, temporaryFolder)
  return { name, status: 'ok', detail: `${temporaryFolder.value} has room for the demo` }
}

function checkUser({ isRoot }: DoctorFacts): DoctorCheck {
  const detail = isRoot
    ? 'root: QEMU runs as nobody, in a sandbox'
    : 'not root: QEMU runs as you, in a sandbox'
  return { name: 'user', status: 'ok', detail }
}

function checkPageSize({ pageBytes }: DoctorFacts): DoctorCheck {
  const name = 'page size'
  if (pageBytes === undefined) {
    return { name, status: 'warn', detail: 'the kernel does not report it' }
  }
  return { name, status: 'ok', detail: `${pageBytes} bytes` }
}

/** Adds the node's warnings. A warning about the clock replaces a clock check that passed. */
function checkClockAndNode(facts: DoctorFacts): DoctorCheck[] {
  const { accelerator, node } = facts
  const warned = (node?.warnings ?? [])
    // The KVM check already says this, unless the node runs as another user.
    .filter(({ message }) => !accelerator || !message.endsWith(accelerator.reason))
    .map(({ name, message: detail, fix }): DoctorCheck => ({ name, status: 'warn', detail, fix }))
  const clock = checkClock(facts)
  const isOverruled = clock.status === 'ok' && warned.some(({ name }) => name === clock.name)
  return isOverruled ? warned : [clock, ...warned]
}

function checkClock({ clockSource, node }: DoctorFacts): DoctorCheck {
  const name = 'clock'
  const detail = `clock source ${clockSource ?? 'unknown'}`
  if (clockSource === undefined || !SLOW_CLOCKS.includes(clockSource)) {
    const isCompared = node?.members.some(({ clockAheadMs }) => clockAheadMs !== undefined)
    const time = isCompared
      ? 'agrees with that of other members'
      : 'was not compared with any member'
    return { name, status: 'ok', detail: `${detail}; the time ${time}` }
  }
  return {
    name,
    status: 'warn',
    detail: `${detail} is slow`,
    fix: 'see why the kernel does not trust the TSC: sudo dmesg | grep -i tsc',
  }
}

function failed(name: string, finding: { problem: string; fix?: string }): DoctorCheck {
  const { problem: detail, fix } = finding
  return { name, status: 'fail', detail, ...(fix !== undefined && { fix }) }
}
