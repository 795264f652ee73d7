/** Implements `Machine` with a QEMU that runs under the guard. */
import { Duplex } from 'node:stream'
import { TypedTarget } from '@mycelium/interface/events'
import type { HeldLease } from '@mycelium/lease'
import { createRegion, type Region } from '@mycelium/ram'
import { cardLibrary } from './card-library.ts'
import { cpuModelOf } from '../core/qemu/qemu-probe.ts'
import { deviceMemorySizes, SEPARATE_BLOCKS } from '../core/qemu/firmware.ts'
import { flushesInPause } from '../core/disk/guest-flushes.ts'
import { withoutBlocks } from '../core/qemu/head-pages.ts'
import { guardDeadline } from '../core/lease/lease-request.ts'
import { joinStream } from '../core/qemu/migration-stream.ts'
import {
  type BootDevices,
  type DiskInit,
  type GuestHardware,
  hasBalloon,
  hasOffloads,
  type LocalDisk,
  type MemoryDisk,
  type NetworkCardInit,
  type QemuAccelerator,
  type QemuRole,
} from '../core/qemu/qemu-command.ts'
import { DeviceMemory } from './device-memory.ts'
import { GuestDisk } from '../disk/guest-disk.ts'
import {
  createDeadlineRegion,
  type GuardedExit,
  type GuardedProcess,
  spawnGuarded,
} from './guard.ts'
import { withFlashFilter } from '../disk/flash-filter.ts'
import { HoleLog } from './hole-log.ts'
import type { Heirs, UnreplicatedMachine, Machine, MachineEvents, StoppedState } from './machine.ts'
import { Preload } from './shim.ts'
import { MachineTpm } from './machine-tpm.ts'
import { QemuBalloon } from '../qemu/balloon.ts'
import { HangCheck } from '../qemu/hang-check.ts'
import type { QemuProbe } from '../qemu/probe.ts'
import { createQemu } from '../qemu/qemu.ts'
import type { Qemu } from '../qemu/qemu-types.ts'
import type { QemuExit, QemuProcess, QemuSpawner } from '../qemu/spawner.ts'
import { qemuUser } from '../qemu/user.ts'
import { sweepVcpuQuotas, VcpuQuota } from './vcpu-quota.ts'
import { VcpuWatch } from './vcpu-watch.ts'

/** The kernel and initrd of a guest. Both must be readable by all users. */
export interface GuestFiles {
  readonly kernelPath: string
  readonly initrdPath: string
}

/** The description of a guest's machine. Except for paths, it is the same on all hosts of a VM. */
export interface GuardedMachineInit extends BootDevices {
  readonly qemu: QemuProbe
  /**
   * The virtual hardware.
   * @default the newest that `qemu` has, which differs between versions
   */
  readonly hardware?: GuestHardware
  readonly accelerator: QemuAccelerator
  readonly guest: GuestFiles
  /** The guest kernel's command line. */
  readonly kernelArguments: string
  /** The size of the RAM: a multiple of 1 MiB, and at least 64 MiB. */
  readonly memoryBytes: number
  /** The lease server's socket, through which the guard releases the lease. */
  readonly leaseSocket?: string
  /** @default 1 */
  readonly vcpus?: number
  /** @default none */
  readonly networkCard?: NetworkCardInit
  /** @default none */
  readonly disk?: DiskInit
  /**
   * Gives a machine with `uefi` a TPM 2.0, for which the host needs swtpm. These 32 bytes encrypt
   * its state in the first MiB of the disk.
   * @default no TPM
   */
  readonly tpmKey?: Uint8Array | undefined
  /**
   * Further disks that follow `disk`, in order.
   * @default []
   */
  readonly localDisks?: readonly (LocalDisk | MemoryDisk)[]
  /** Further arguments of QEMU, in order. @default [] */
  readonly deviceArguments?: readonly string[]
  /**
   * Whether the guest's free pages return to the host, if its hardware has `deviceVersion: 2`.
   * @default true
   */
  readonly reportsFreePages?: boolean
  /**
   * Whether the balloon of an unreplicated machine is to limit its RAM. That RAM then has no huge
   * pages, with which Linux would fill the balloon's holes again, and its use can be measured.
   * @default false
   */
  readonly hasCeiling?: boolean
}

/** An export of an NBD server. */
export interface ExportedDisk {
  /** A descriptor that refers to the server's socket. */
  readonly socketFd: number
  readonly exportName: string
}

/**
 * Creates a machine whose QEMU runs under a guard.
 *
 * @param region - the RAM, of which the machine takes ownership. By default a new one is created.
 */
export function createGuardedMachine(
  init: GuardedMachineInit,
  role: QemuRole,
  region?: Region,
): Machine {
  return new GuardedMachine(init, role, region)
}

/**
 * Like {@link createGuardedMachine}, for a machine that boots from `disk` and has no standby.
 * @param pauseLeadMs - how long before its lease expires the guard pauses it
 */
export function createUnreplicatedMachine(
  init: GuardedMachineInit,
  disk: ExportedDisk,
  pauseLeadMs: number,
): UnreplicatedMachine {
  return new GuardedMachine({ ...init, exported: disk, pauseLeadMs }, 'run')
}

type MachineInit = GuardedMachineInit & {
  readonly exported?: ExportedDisk
  readonly pauseLeadMs?: number
}

class GuardedMachine extends TypedTarget<MachineEvents> implements UnreplicatedMachine {
  readonly region: Region
  readonly accelerator: string
  readonly machineType: string
  readonly disk: GuestDisk | undefined
  readonly deviceMemory: DeviceMemory | undefined
  readonly balloon: QemuBalloon | undefined
  /** The memory, shared with the guard, that holds QEMU's deadline. */
  readonly #page: Region
  readonly #qemu: Qemu
  readonly #hangCheck: HangCheck
  /** True if another process serves the disk. It is then unknown whether QEMU waits for it. */
  readonly #isDiskExported: boolean
  readonly #releasePath: string | undefined
  readonly #pauseLeadMs: number
  readonly #flushesInPause: number
  readonly #cardLibrary: typeof cardLibrary | undefined
  readonly #holeLog: HoleLog | undefined
  readonly #tpm: MachineTpm | undefined
  #preload: Preload | undefined
  #guarded: GuardedProcess | undefined
  readonly #unbinding = new AbortController()
  #isStopped = false
  /** The CPU quota. It is created on first use, which most guests never reach. */
  #quota: VcpuQuota | undefined
  #isQuotaRefused = false
  #watch: VcpuWatch | undefined

  constructor(
    { exported, pauseLeadMs = 0, ...init }: MachineInit,
    role: QemuRole,
    region?: Region,
  ) {
    super()
    const { qemu, accelerator, guest, memoryBytes, kernelArguments, leaseSocket } = init
    this.accelerator = accelerator
    const hardware = init.hardware ?? newestHardware(qemu, accelerator)
    this.machineType = hardware.machineType
    this.#releasePath = leaseSocket
    this.#pauseLeadMs = pauseLeadMs
    if (hasOffloads({ ...init, ...hardware })) this.#cardLibrary = cardLibrary
    this.region = region ?? createRegion({ bytes: memoryBytes, name: 'mycelium-guest' })
    this.#page = createDeadlineRegion()
    const disk = role !== 'try' && init.disk ? new GuestDisk(init.disk) : undefined
    this.disk = disk
    const user = qemuUser(accelerator)
    const isTracked = role !== 'try' && !exported
    const isMemoryPrivate = exported !== undefined && init.hasCeiling !== true
    const { firmware, hasSecureBoot, diskBus, reportsFreePages, tpmKey } = init
    if (tpmKey) this.#tpm = new MachineTpm({ key: tpmKey, role, disk, exported })
    this.#flushesInPause = flushesInPause(firmware)
    if (firmware && isTracked) this.deviceMemory = new DeviceMemory(deviceMemorySizes(firmware))
    if (hasBalloon(hardware) && isTracked) this.#holeLog = new HoleLog(memoryBytes)
    this.#qemu = createQemu(
      {
        spawner: this.#createSpawner(() => (isTracked ? Preload.open(qemu.version) : undefined)),
        pauseSocket: () => this.#preload?.pauseSocket,
      },
      {
        binary: qemu.binary,
        role,
        memoryFd: this.region.fd,
        kernelPath: guest.kernelPath,
        initrdPath: guest.initrdPath,
        ...(user && { user }),
        ...(disk && {
          serveDisk: (socket) => disk.serve(withFlashFilter(socket, firmware)),
        }),
        ...(exported && { diskSocketFd: exported.socketFd }),
        machine: {
          ...hardware,
          accelerator,
          memoryBytes,
          vcpus: init.vcpus ?? 1,
          ...{ kernelArguments, firmware, hasSecureBoot, diskBus, reportsFreePages },
          hasTpm: tpmKey !== undefined,
          qemuMajor: qemu.version.major,
          ...(init.networkCard && { networkCard: init.networkCard }),
          hasDisk: init.disk !== undefined,
          ...(exported && { diskExport: exported.exportName, isMemoryPrivate }),
          localDisks: init.localDisks ?? [],
          deviceArguments: init.deviceArguments ?? [],
        },
      },
    )
    if (hasBalloon(hardware) && role !== 'try' && !isMemoryPrivate)
      this.balloon = new QemuBalloon(this.#qemu, this.region)
    this.#hangCheck = new HangCheck(this.#qemu, () => this.#guarded?.isPaused === true)
    this.#isDiskExported = exported !== undefined
    this.#forward()
  }

  get pid(): number {
    return this.#qemu.pid
  }

  get writer(): Machine['writer'] {
    const holes = this.#holeLog && { holeLogFd: this.#holeLog.fd }
    const usesKvm = this.accelerator === 'kvm'
    return { pid: this.pid, usesKvm, ...this.#preload?.sockets, ...holes }
  }

  get vcpuThreads(): readonly number[] {
    return this.#qemu.vcpuThreads
  }

  async start(): Promise<void> {
    sweepVcpuQuotas()
    await this.disk?.open()
    await (this.#tpm ? this.#tpm.startWith(this.#qemu) : this.#qemu.start())
    this.deviceMemory?.checkMapped()
    this.#holeLog?.checkLoaded()
    if (!this.#isStopped) this.#watch = new VcpuWatch(this.pid, this.vcpuThreads)
  }

  throttle(intensity: number): boolean {
    if (intensity > 0) this.#openQuota()
    return !this.#isQuotaRefused && (this.#quota?.limit(intensity) ?? true)
  }

  #openQuota(): void {
    if (this.#quota !== undefined || this.#isQuotaRefused) return
    try {
      this.#quota = VcpuQuota.open(this.pid, this.vcpuThreads)
    } catch {
      // Cgroups are missing or not writable. The caller then throttles by pausing the guest.
      this.#isQuotaRefused = true
    }
  }

  bind(lease: HeldLease): void {
    const { signal } = this.#unbinding
    const extend = (): void => {
      const deadline = guardDeadline(lease)
      if (deadline === undefined) return
      this.#deadline = deadline
      this.#guarded?.setDeadline(deadline)
    }
    lease.addEventListener('renewed', extend, { signal })
    extend()
    this.#release = lease.releaseMessage()
    this.#writeWill()
  }

  setHeirs(heirs: Heirs): void {
    this.#heirs = heirs
    this.#writeWill()
  }

  #deadline: number | undefined
  #release: Uint8Array | undefined
  #heirs: Heirs | undefined

  #writeWill(): void {
    const { places = [], seal } = this.#heirs ?? {}
    const will = this.#release && seal?.(this.#release)
    this.#guarded?.setWill(will, places)
    this.#guarded?.setReleaseMessage(this.#release)
  }

  stopAndSaveState(): StoppedState {
    this.#quota?.lift()
    const saved = this.#qemu.stopAndSaveState()
    this.disk?.stopping(saved.state, this.#flushesInPause)
    return saved
  }

  async cont(): Promise<void> {
    // This process is busy with the checkpoint next, and the guest would run unchecked meanwhile.
    this.#quota?.restore()
    await this.#qemu.cont()
  }

  whenIdle(callback: () => void): () => void {
    return this.#watch?.whenIdle(callback) ?? (() => {})
  }

  isComputing(): boolean {
    return this.#watch?.isIdle() !== true
  }

  vcpuMs(): number {
    return this.#watch?.usedMs() ?? 0
  }

  isStuck(): boolean {
    return this.#hangCheck.isStuck
  }

  async isHung(): Promise<boolean> {
    return await this.#hangCheck.isHung(this.#isDiskExported || this.disk?.isBusy === true)
  }

  readonly openScreen: Qemu['openScreen'] = (whenCommitted) => this.#qemu.openScreen(whenCommitted)

  async pressPowerButton(): Promise<void> {
    await this.#qemu.qmp.execute('system_powerdown')
  }

  async setPaused(isPaused: boolean): Promise<void> {
    await this.#qemu.qmp.execute(isPaused ? 'stop' : 'cont')
  }

  async retryDisk(): Promise<void> {
    const { qmp } = this.#qemu
    if ((await qmp.execute('query-status')).status === 'io-error') await qmp.execute('cont')
  }

  deliver(frames: Uint8Array): void {
    this.#qemu.deliver(frames)
  }

  saveHead(): Promise<Uint8Array> {
    const saved = this.#qemu.saveHead()
    this.disk?.stopping(saved)
    return this.deviceMemory ? saved.then((head) => withoutBlocks(head, SEPARATE_BLOCKS)) : saved
  }

  async load(
    head: Uint8Array,
    state: Uint8Array,
    memory: readonly Uint8Array[] = [],
  ): Promise<void> {
    this.deviceMemory?.restore(memory)
    await this.#qemu.load(joinStream(head, state))
  }

  async stop(): Promise<void> {
    if (this.#isStopped) return await this.#closed
    this.#isStopped = true
    this.#closed = this.#close()
    await this.#closed
  }

  #closed: Promise<void> = Promise.resolve()

  async #close(): Promise<void> {
    this.#unbinding.abort()
    await this.#qemu.stop()
    await this.#guarded?.exited
    await this.#tpm?.stop()
    this.#watch?.[Symbol.dispose]()
    this.#quota?.close()
    this.#quota = undefined
    this.#preload?.close()
  }

  async leaveRegion(): Promise<Region> {
    await this.stop()
    await this.disk?.close()
    this.#page.close()
    this.deviceMemory?.[Symbol.dispose]()
    this.#holeLog?.[Symbol.dispose]()
    return this.region
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const region = await this.leaveRegion()
    region.close()
  }

  #forward(): void {
    this.#qemu.addEventListener('console', ({ detail }) => {
      this.emit('console', { lines: [detail.line] })
    })
    this.#qemu.addEventListener('frames', ({ detail }) => {
      this.emit('frames', detail)
    })
    this.#qemu.addEventListener('unplugged', ({ detail }) => {
      this.emit('unplugged', { reason: detail.error.message })
    })
    for (const name of ['paused', 'resumed', 'reset'] as const) {
      this.#qemu.addEventListener(name, () => {
        this.emit(name, {})
      })
    }
    this.#qemu.addEventListener('shutdown', ({ detail }) => {
      this.emit('shutdown', { cause: detail.reason })
    })
    this.#qemu.addEventListener('exited', ({ detail }) => {
      const reason = this.#tpm?.failure ?? detail.signal ?? `exit code ${detail.code ?? 'unknown'}`
      this.emit('exited', { reason })
    })
  }

  /** Spawns QEMU as a child of the guard, which kills it when this process dies. */
  #createSpawner(openPreload: () => Preload | undefined): QemuSpawner {
    return {
      spawn: async (command, args, descriptors, { user } = {}): Promise<QemuProcess> => {
        const { fd, buffer } = this.#page
        const preload = openPreload()
        this.#preload = preload
        const own = descriptors.map((one) => (one === 'socket' ? 'pipe' : one))
        const inherited = [...own, ...(this.#tpm ? [this.#tpm.control] : [])]
        const env = { ...process.env }
        // The last library passes no call on to another.
        for (const library of [preload, this.#cardLibrary, this.#holeLog, this.deviceMemory]) {
          Object.assign(env, library?.environment(inherited.length, env))
          inherited.push(...(library?.descriptors ?? []))
        }
        const guarded = await spawnGuarded({
          command,
          args,
          page: { fd, buffer: buffer.buffer as ArrayBuffer },
          cwd: '/',
          stdio: inherited,
          env,
          pauseLeadMs: this.#pauseLeadMs,
          ...(user && { user }),
          ...(this.#releasePath !== undefined && { releasePath: this.#releasePath }),
        })
        preload?.handedOn()
        this.#guarded = guarded
        if (this.#deadline !== undefined) guarded.setDeadline(this.#deadline)
        this.#writeWill()
        const { stdio } = guarded.guard
        return {
          pid: guarded.pid,
          sockets: stdio.map((stream) => (stream instanceof Duplex ? stream : undefined)),
          exited: guarded.exited.then(toQemuExit),
          kill: () => {
            guarded.kill()
          },
        }
      },
    }
  }
}

function newestHardware(
  { architecture, machineType }: QemuProbe,
  accelerator: QemuAccelerator,
): GuestHardware {
  return { architecture, machineType, cpuModel: cpuModelOf(architecture, accelerator) }
}

function toQemuExit({ code, signal }: GuardedExit): QemuExit {
  return { ...(code !== null && { code }), ...(signal !== null && { signal }) }
}
