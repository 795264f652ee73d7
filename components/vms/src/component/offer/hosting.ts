import { constants } from 'node:fs'
import { access, stat } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import {
  type ConfigOf,
  type Finding,
  type NodeContext,
  type Offer,
  type Providing,
  ReconcileLoop,
  type WithProgram,
} from '@mycelium/component'
import { type HostAbilities, probeQemu, type QemuProbe } from '@mycelium/endophyte'
import type { GuestImage } from '@mycelium/images'
import { findProgram } from '@mycelium/interface/system'
import type { ServiceDetails } from '@mycelium/spores'
import { detailsOf, readerDetails } from './abilities.ts'
import { DETAIL_CHARS_MAX, VMS_SERVICE } from '../../constants.ts'
import { ProbeSchedule } from '../../core/probe-schedule.ts'
import { FINDINGS } from '../findings.ts'
import { detailsOfReports, type FileReport } from './file-reports.ts'
import { ImageJobs } from '../images/image-jobs.ts'
import type { LoadReporter, MeasuredHosts } from '../load/reporter.ts'
import { FailedStarts } from './failed-starts.ts'
import { readPortMbit } from './port-speed.ts'
import type { VmsShape } from '../settings.ts'

/** How often QEMU and the KVM device are checked for changes. */
const POLL_INTERVAL_MS = 5_000

/** What to do about a missing or broken KVM, where no command helps. */
const ENABLE_KVM =
  'enable virtualisation in the firmware, or nested virtualisation if this machine is a VM'

/** The image name shown in progress messages while the probe's guest is downloaded. */
const TEST_GUEST = 'a test guest'

interface HostingDeps
  extends Pick<NodeContext, 'clock' | 'logger' | 'workload'>, Partial<WithProgram> {
  /** Is called at each poll that finds this machine able to host VMs. */
  readonly measure?: () => Promise<void>
}

/** What the offer says about the guests of this machine. */
interface GuestReports {
  /** The reports on their files, by VM id. */
  readonly files: ReadonlyMap<string, FileReport>
  /** The details on the delay of those that run here. */
  readonly delays: ServiceDetails
  /** The details on the memory that they need. */
  readonly memory: ServiceDetails
}

/** What a component gets with `HOSTING_SERVICE`. */
export interface HostingOfNode {
  readonly hosting: Hosting
  /** The transports of that component, through which alone others can send its requests. */
  readonly hostingTransport: NodeContext['transport']
}

export function createHosting(
  context: NodeContext & WithProgram,
  { vms }: ConfigOf<VmsShape>,
): Providing<Record<never, never>, HostingOfNode> {
  let reporter: LoadReporter | undefined
  const measure = async (): Promise<void> => {
    reporter ??= new (await import('../load/reporter.ts')).LoadReporter(
      context,
      () => hosting.hosts,
    )
    reporter.poll()
  }
  const hosting: Hosting = new Hosting({ ...context, measure })
  return {
    ...(vms && { start: () => hosting.start() }),
    handlers: {},
    provides: { hosting, hostingTransport: context.transport },
    isBusy: () => vms,
    offers: () => hosting.offers,
    findings: ({ isPoll }) => (isPoll ? [] : hosting.findings),
    [Symbol.asyncDispose]: async () => {
      await hosting[Symbol.asyncDispose]()
      reporter?.[Symbol.dispose]()
    },
  }
}

/**
 * Probes what this machine can offer guests, and probes again when QEMU or KVM may have changed.
 */
export class Hosting implements AsyncDisposable {
  /** The guests that the current QEMU has rejected. */
  readonly refusals: FailedStarts
  readonly failures: FailedStarts
  readonly untuned: FailedStarts
  readonly making: ImageJobs
  readonly #deps: HostingDeps
  readonly #stopped = new AbortController()
  readonly #kvmDevice: string
  readonly #schedule = new ProbeSchedule()
  #polling: Promise<void> = Promise.resolve()
  /** The QEMU that was found last, and the identity that its file had. */
  #qemu: { readonly probe: QemuProbe; readonly identity: string } | undefined
  /** The identity of QEMU and the KVM device when the tiers were probed. */
  #trackingIdentity = ''
  #portMbit: number | undefined
  readonly #tpmSchedule = new ProbeSchedule()
  /** Why this machine cannot give a guest a TPM. */
  #noTpm: string | undefined
  #reports: GuestReports = { files: new Map(), delays: {}, memory: {} }
  #hosts: MeasuredHosts = new Map()
  /** False until the first probe has shown whether this machine can host VMs. */
  isKnown = true
  /** This machine's capabilities, or undefined if it hosts no VMs. */
  abilities: HostAbilities | undefined

  constructor(deps: HostingDeps, kvmDevice = '/dev/kvm') {
    this.#kvmDevice = kvmDevice
    this.#deps = deps
    this.refusals = new FailedStarts(deps.clock)
    this.failures = new FailedStarts(deps.clock, 'failed')
    this.untuned = new FailedStarts(deps.clock, 'untuned')
    this.making = new ImageJobs(deps.logger)
  }

  /** Starts probing. Until then this machine hosts no VMs. */
  start(): void {
    this.isKnown = false
    const init = { name: 'hosting', intervalMs: POLL_INTERVAL_MS, signal: this.#stopped.signal }
    this.#polling = new ReconcileLoop(this.#deps, init).run(() => this.#poll())
  }

  /** Replaces these parts of the offer. */
  advertise(reports: Partial<GuestReports>): void {
    this.#reports = { ...this.#reports, ...reports }
  }

  /** Sets the host processes whose load is reported. The map may change later. */
  measure(hosts: MeasuredHosts): void {
    this.#hosts = hosts
  }

  get hosts(): MeasuredHosts {
    return this.#hosts
  }

  get offers(): readonly Offer[] {
    if (this.abilities === undefined) return []
    const reasons = { ...this.refusals.details, ...this.failures.details, ...this.untuned.details }
    const { files, delays, memory } = this.#reports
    const reports = { ...detailsOfReports(files), ...delays, ...memory }
    const port = this.#portMbit && { portMbit: [`${this.#portMbit}`] }
    const own = { ...detailsOf(this.abilities), ...readerDetails(this.#deps.program) }
    const tpm = this.#noTpm && { noTpm: [this.#noTpm.slice(0, DETAIL_CHARS_MAX)] }
    const details = { ...own, ...reasons, ...reports, ...port, ...tpm }
    // A demoted node keeps its offer, which the VMs that it still hosts depend on.
    const isDemoted = this.#deps.workload?.takesWork() === false
    return [{ service: VMS_SERVICE, details: { ...details, ...(isDemoted && { demoted: [] }) } }]
  }

  get findings(): Finding[] {
    const { emulation } = this.abilities ?? {}
    return emulation === undefined ? [] : [FINDINGS.KVM(emulation)]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#polling
  }

  async #poll(): Promise<void> {
    try {
      this.#portMbit = await readPortMbit()
      await this.#probeIfDue()
      await this.#deps.measure?.()
    } catch (error) {
      if (!this.#stopped.signal.aborted && (this.abilities !== undefined || !this.isKnown))
        this.#deps.logger.log('info', 'no VMs are hosted here', { why: String(error) })
      this.abilities = undefined
      this.#qemu = undefined
      this.#schedule.reset()
    }
    this.isKnown = true
  }

  /** Rejects if there is no usable QEMU. */
  async #probeIfDue(): Promise<void> {
    const { clock, logger } = this.#deps
    const qemu = await this.#findQemu()
    await this.#probeTpm()
    // It is read first, so that a change during the probe leads to another probe.
    const device = await identifyDevice(this.#kvmDevice)
    const identity = `${qemu.identity} ${device}`
    if (!this.#schedule.isDue(identity, clock.now())) return
    const { abilities: accelerated, reason } = await this.#probeKvm(qemu.probe)
    const tracking = await this.#findTracking(qemu.probe, identity)
    const hasOffloads = await this.#probeOffloads(qemu.probe)
    const abilities = { ...accelerated, hasOffloads, ...(tracking && { tracking }) }
    const isEmulated = abilities.kvm === undefined
    const hasFailed = (isEmulated && device !== undefined) || tracking === undefined || !hasOffloads
    this.#schedule.record(identity, { hasFailed, now: clock.now() })
    if (isDeepStrictEqual(abilities, this.abilities)) return
    if (!isDeepStrictEqual(abilities.kvm, this.abilities?.kvm)) this.refusals.clear()
    this.abilities = abilities
    logger.log('info', 'VMs are hosted here', {
      isEmulated,
      reason,
      tier: tracking?.tier ?? 'unknown',
      hasOffloads,
    })
  }

  /** Probes swtpm when it has been installed, updated or removed, and after a failure. */
  async #probeTpm(): Promise<void> {
    const { clock } = this.#deps
    const program = findProgram('swtpm')
    const identity = await identifyProgram(program ?? '')
    if (!this.#tpmSchedule.isDue(identity, clock.now())) return
    const { whyNoTpm } = await import('./guest-probes.ts')
    this.#noTpm = await whyNoTpm(this.#stopped)
    const hasFailed = program !== undefined && this.#noTpm !== undefined
    this.#tpmSchedule.record(identity, { hasFailed, now: clock.now() })
  }

  /** A probe that times out on a busy machine leaves the last result in place. */
  async #probeOffloads(qemu: QemuProbe): Promise<boolean> {
    const { probeOffloads } = await import('./guest-probes.ts')
    const { signal } = this.#stopped
    return await probeOffloads(qemu, { signal }).catch((error: unknown) => {
      if (signal.aborted || this.abilities === undefined) throw error
      return this.abilities.hasOffloads === true
    })
  }

  async #findQemu(): Promise<{ readonly probe: QemuProbe; readonly identity: string }> {
    const known = this.#qemu
    if (known && (await identifyProgram(known.probe.binary)) === known.identity) return known
    this.refusals.clear()
    const probe = await probeQemu({ signal: this.#stopped.signal })
    this.#qemu = { probe, identity: await identifyProgram(probe.binary) }
    return this.#qemu
  }

  async #probeKvm(qemu: QemuProbe): Promise<{ abilities: HostAbilities; reason: string }> {
    const { probeAccelerator } = await import('./guest-probes.ts')
    const {
      processor,
      reason,
      fix = ENABLE_KVM,
    } = await probeAccelerator({
      qemu,
      image: () => this.#prepareGuest(),
      kvmDevice: this.#kvmDevice,
      signal: this.#stopped.signal,
    })
    const { architecture, machineTypes } = qemu
    const accelerator = processor ? { kvm: processor } : { emulation: { reason, fix } }
    return { abilities: { architecture, machineTypes, ...accelerator }, reason }
  }

  /**
   * Probes the dirty page tracking. A retry after a KVM failure reuses the result, because each new
   * measurement would be a write to the shared state.
   */
  async #findTracking(qemu: QemuProbe, identity: string): Promise<HostAbilities['tracking']> {
    const known = this.abilities?.tracking
    if (known && identity === this.#trackingIdentity) return known
    this.#trackingIdentity = identity
    const { signal } = this.#stopped
    try {
      const { probeTiers } = await import('./guest-probes.ts')
      // If the kernel has the best tier, no test guest needs to be built.
      if ((await probeTiers({ signal })).works[0] === 'async') return { tier: 'async' }
      const guests = { qemu, guest: await this.#prepareGuest() }
      const {
        works: [tier],
        hashMsPerGibibyte,
      } = await probeTiers({ guests, signal })
      return tier && { tier, ...(hashMsPerGibibyte !== undefined && { hashMsPerGibibyte }) }
    } catch (error) {
      signal.throwIfAborted()
      this.#deps.logger.log('debug', 'page tracking was not probed', { why: String(error) })
      return undefined
    }
  }

  async #prepareGuest(): Promise<GuestImage> {
    const { signal } = this.#stopped
    const { prepareGuestImage } = await import('../images/guest-makers.ts')
    return await this.making.prepare(TEST_GUEST, (init) => prepareGuestImage({ ...init, signal }))
  }
}

/** A text that changes when the program is updated. */
async function identifyProgram(path: string): Promise<string> {
  const { ino, mtimeMs } = await stat(path).catch(() => ({ ino: 0, mtimeMs: 0 }))
  return `${ino} ${mtimeMs}`
}

/**
 * A text that changes with the device's permissions; undefined if there is no device. It has no
 * change time, because logind rewrites the device's ACL at each login.
 */
async function identifyDevice(path: string): Promise<string | undefined> {
  try {
    const { ino, mode, uid, gid } = await stat(path)
    const isOpen = await access(path, constants.R_OK | constants.W_OK).then(
      () => true,
      () => false,
    )
    return `${ino} ${mode} ${uid} ${gid} ${isOpen}`
  } catch {
    return undefined
  }
}
