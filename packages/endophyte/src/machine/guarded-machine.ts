/** Implements `Machine` with a QEMU that runs under the guard. */
import { TypedTarget } from '@mycelium/interface/events'
import type { HeldLease } from '@mycelium/lease'
import { createRegion, type Region } from '@mycelium/ram'
import { cardLibrary } from './card-library.ts'
import { deviceMemorySizes, SEPARATE_BLOCKS } from '../core/qemu/firmware.ts'
import { flushesInPause } from '../core/disk/guest-flushes.ts'
import { withoutBlocks } from '../core/qemu/head-pages.ts'
import { joinStream } from '../core/qemu/migration-stream.ts'
import { hasBalloon, hasOffloads, type QemuRole } from '../core/qemu/qemu-machine.ts'
import { DeviceMemory } from './device-memory.ts'
import { GuestDisk } from '../disk/guest-disk.ts'
import { withFlashFilter } from '../disk/flash-filter.ts'
import { HoleLog } from './hole-log.ts'
import type { Heirs, Machine, MachineEvents, UnreplicatedMachine } from './machine.ts'
import type { QemuEvents, SavedState } from '../qemu/qemu-types.ts'
import { Shim } from './shim.ts'
import { MachineTpm } from './machine-tpm.ts'
import { QemuBalloon } from '../qemu/balloon.ts'
import { HangCheck } from '../qemu/hang-check.ts'
import { Qemu } from '../qemu/qemu.ts'
import type { QemuProcess, QemuSpawner } from '../qemu/spawner.ts'
import { qemuUser } from '../qemu/user.ts'
import { sweepVcpuQuotas, VcpuQuota } from './vcpu-quota.ts'
import { VcpuWatch } from './vcpu-watch.ts'
import { describeMachine, type ExportedDisk, type GuardedMachineInit } from './machine-init.ts'
import { QemuGuard } from './qemu-guard.ts'
import { listen } from '../listen.ts'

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

interface MachineInit extends GuardedMachineInit {
  /** The disk, if another process serves it. */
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
  readonly #init: MachineInit
  /** True if writes to its memory are tracked, so that it can be replicated. */
  readonly #isTracked: boolean
  readonly #guard: QemuGuard
  readonly #qemu: Qemu
  readonly #hangCheck: HangCheck
  readonly #cardLibrary: typeof cardLibrary | undefined
  readonly #holeLog: HoleLog | undefined
  readonly #tpm: MachineTpm | undefined
  #shim: Shim | undefined
  /** Set by the first `stop`. */
  #closing: Promise<void> | undefined
  /** The CPU quota. It is created on first use, which most guests never reach. */
  #quota: VcpuQuota | undefined
  #isQuotaRefused = false
  #watch: VcpuWatch | undefined

  constructor(init: MachineInit, role: QemuRole, region?: Region) {
    super()
    const { qemu, accelerator, guest, memoryBytes, firmware, tpmKey, exported } = init
    const machine = describeMachine(init, exported)
    this.#init = init
    this.#isTracked = role !== 'try' && !exported
    this.accelerator = accelerator
    this.machineType = machine.machineType
    if (hasOffloads(machine)) this.#cardLibrary = cardLibrary
    this.region = region ?? createRegion({ bytes: memoryBytes, name: 'mycelium-guest' })
    this.#guard = new QemuGuard()
    const disk = role !== 'try' && init.disk ? new GuestDisk(init.disk) : undefined
    this.disk = disk
    const user = qemuUser(accelerator)
    if (tpmKey) this.#tpm = new MachineTpm({ key: tpmKey, role, disk, exported })
    if (firmware && this.#isTracked)
      this.deviceMemory = new DeviceMemory(deviceMemorySizes(firmware))
    if (hasBalloon(machine) && this.#isTracked) this.#holeLog = new HoleLog(memoryBytes)
    this.#qemu = new Qemu(
      {
        spawner: { spawn: (...given) => this.#spawn(...given) },
        pauseSocket: () => this.#shim?.pauseSocket,
      },
      {
        binary: qemu.binary,
        machine,
        role,
        memoryFd: this.region.fd,
        kernelPath: guest.kernelPath,
        initrdPath: guest.initrdPath,
        ...(user && { user }),
        ...(disk && { serveDisk: (socket) => disk.serve(withFlashFilter(socket, firmware)) }),
        ...(exported && { diskSocketFd: exported.socketFd }),
      },
    )
    if (hasBalloon(machine) && role !== 'try' && !machine.isMemoryPrivate)
      this.balloon = new QemuBalloon(this.#qemu, this.region)
    this.#hangCheck = new HangCheck(this.#qemu, () => this.#guard.guarded?.isPaused === true)
    this.#forwardEvents()
  }

  get pid(): number {
    return this.#qemu.pid
  }

  get writer(): Machine['writer'] {
    const holes = this.#holeLog && { holeLogFd: this.#holeLog.fd }
    const usesKvm = this.accelerator === 'kvm'
    return { pid: this.pid, usesKvm, ...this.#shim?.sockets, ...holes }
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
    if (!this.#closing) this.#watch = new VcpuWatch(this.pid, this.vcpuThreads)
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
    this.#guard.bind(lease)
  }

  setHeirs(heirs: Heirs): void {
    this.#guard.setHeirs(heirs)
  }

  stopAndSaveState(): SavedState {
    this.#quota?.lift()
    const saved = this.#qemu.stopAndSaveState()
    this.disk?.stopping(saved.state, flushesInPause(this.#init.firmware))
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
    // It is unknown whether QEMU waits for a disk that another process serves.
    const isExported = this.#init.exported !== undefined
    return await this.#hangCheck.isHung(isExported || this.disk?.isBusy === true)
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
    await (this.#closing ??= this.#close())
  }

  async #close(): Promise<void> {
    this.#guard.unbind()
    await this.#qemu.stop()
    await this.#guard.guarded?.exited
    await this.#tpm?.stop()
    this.#watch?.[Symbol.dispose]()
    this.#quota?.close()
    this.#quota = undefined
    this.#shim?.close()
  }

  async leaveRegion(): Promise<Region> {
    await this.stop()
    await this.disk?.close()
    this.#guard[Symbol.dispose]()
    this.deviceMemory?.[Symbol.dispose]()
    this.#holeLog?.[Symbol.dispose]()
    return this.region
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const region = await this.leaveRegion()
    region.close()
  }

  #forwardEvents(): void {
    listen<QemuEvents>(this.#qemu, undefined, {
      console: ({ line }) => this.emit('console', { lines: [line] }),
      frames: (detail) => this.emit('frames', detail),
      unplugged: ({ error }) => this.emit('unplugged', { reason: error.message }),
      paused: () => this.emit('paused', {}),
      resumed: () => this.emit('resumed', {}),
      reset: () => this.emit('reset', {}),
      shutdown: ({ reason }) => this.emit('shutdown', { cause: reason }),
      exited: ({ signal, code = 'unknown' }) =>
        this.emit('exited', { reason: this.#tpm?.failure ?? signal ?? `exit code ${code}` }),
    })
  }

  /** Spawns QEMU with the libraries that it preloads, and the descriptors that those need. */
  async #spawn(
    ...[command, args, descriptors, { user } = {}]: Parameters<QemuSpawner['spawn']>
  ): Promise<QemuProcess> {
    const { qemu, leaseSocket, pauseLeadMs = 0 } = this.#init
    this.#shim = this.#isTracked ? Shim.open(qemu.version) : undefined
    const own = descriptors.map((one) => (one === 'socket' ? 'pipe' : one))
    const stdio = [...own, ...(this.#tpm ? [this.#tpm.control] : [])]
    const env = { ...process.env }
    // The last library passes no call on to another.
    for (const library of [this.#shim, this.#cardLibrary, this.#holeLog, this.deviceMemory]) {
      Object.assign(env, library?.environment(stdio.length, env))
      stdio.push(...(library?.descriptors ?? []))
    }
    const spawned = await this.#guard.spawn({
      ...{ command, args, cwd: '/', stdio, env, pauseLeadMs },
      ...(user && { user }),
      ...(leaseSocket !== undefined && { releasePath: leaseSocket }),
    })
    this.#shim?.handedOn()
    return spawned
  }
}
