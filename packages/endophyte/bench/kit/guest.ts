/** Guests for benchmarks: QEMU under a guard, so that none outlives a benchmark that is killed. */
import { Duplex } from 'node:stream'
import {
  type GuestImage,
  guestKernelArguments,
  type GuestLoad,
  prepareGuestImage,
} from '@mycelium/images'
import { createRegion, type Region } from '@mycelium/ram'
import type { QemuMachine } from '../../src/core/qemu/qemu-machine.ts'
import { cpuModelOf } from '../../src/core/qemu/qemu-probe.ts'
import { createDeadlineRegion, spawnGuarded } from '../../src/machine/guard.ts'
import { probeAccelerator } from '../../src/probe/probe-accelerator.ts'
import { probeQemu, type QemuProbe } from '../../src/qemu/probe.ts'
import { Qemu } from '../../src/qemu/qemu.ts'
import type { QemuSpawner } from '../../src/qemu/spawner.ts'

/** The time limit for a boot, which allows for emulation on a busy machine. */
const BOOT_MS_MAX = 120_000

/** The setup that all guests of a benchmark share. It can be sent to another process. */
export interface GuestHost {
  readonly qemu: QemuProbe
  readonly accelerator: 'kvm' | 'tcg'
  readonly image: GuestImage
}

export interface GuestInit {
  readonly role: 'run' | 'wait'
  readonly memoryBytes: number
  readonly load: GuestLoad
  /**
   * Sandboxes QEMU as in production. QEMU's own migration is measured without.
   * @default true
   */
  readonly isSandboxed?: boolean
  /**
   * Makes QEMU use its own memory instead of the region.
   * @default false
   */
  readonly isMemoryPrivate?: boolean
}

type QemuSetting = Pick<GuestInit, 'role' | 'isSandboxed' | 'isMemoryPrivate'> &
  Pick<QemuMachine, 'kernelArguments' | 'networkCard'>

export interface Guest extends AsyncDisposable {
  readonly qemu: Qemu
  /** The guest's RAM. */
  readonly region: Region
}

export async function prepareGuestHost(): Promise<GuestHost> {
  const [qemu, image] = [await probeQemu(), await prepareGuestImage()]
  const { accelerator } = await probeAccelerator({ qemu, image })
  return { qemu, accelerator, image }
}

/** Starts a QEMU whose guest is paused or waits for a state to load. */
export async function startGuest(host: GuestHost, init: GuestInit): Promise<Guest> {
  const region = createRegion({ bytes: init.memoryBytes, name: 'bench-guest' })
  const kernelArguments = guestKernelArguments(host.qemu.architecture, init.load)
  const qemu = await startQemu(host, region, { ...init, kernelArguments })
  return {
    qemu,
    region,
    async [Symbol.asyncDispose]() {
      await qemu.stop()
      region.close()
    },
  }
}

/** Starts a QEMU like {@link startGuest}, on an existing region. */
export async function startQemu(host: GuestHost, region: Region, init: QemuSetting): Promise<Qemu> {
  const { role, kernelArguments, networkCard, isSandboxed = true, isMemoryPrivate = false } = init
  const { architecture, binary, machineType } = host.qemu
  const page = createDeadlineRegion()
  const qemu = new Qemu(
    { spawner: createGuardSpawner(page, isSandboxed) },
    {
      binary,
      role,
      memoryFd: region.fd,
      kernelPath: host.image.kernelPath,
      initrdPath: host.image.initrdPath,
      machine: {
        architecture,
        accelerator: host.accelerator,
        machineType,
        cpuModel: cpuModelOf(architecture, host.accelerator),
        memoryBytes: region.buffer.byteLength,
        isMemoryPrivate,
        vcpus: 1,
        kernelArguments,
        ...(networkCard && { networkCard }),
        deviceArguments: [],
      },
    },
  )
  void qemu.exited.then(() => page.close())
  await qemu.start()
  return qemu
}

/** Lets the guest run until it has filled its memory and `ticks` have passed. */
export async function boot({ qemu }: Guest, ticks: number): Promise<void> {
  const ticked = ticksOf(qemu, ticks)
  await qemu.cont()
  await ticked
}

/** Resolves when the running guest has printed `count` more ticks. */
export async function ticksOf(qemu: Qemu, count: number): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const timer = setTimeout(() => {
    reject(new Error(`the guest did not tick ${count} times in ${BOOT_MS_MAX} ms`))
  }, BOOT_MS_MAX)
  let left = count
  const listening = new AbortController()
  qemu.addEventListener(
    'console',
    ({ detail }) => {
      if (detail.line.startsWith('tick ') && --left === 0) resolve()
    },
    listening,
  )
  try {
    await promise
  } finally {
    clearTimeout(timer)
    listening.abort()
  }
}

/**
 * Spawns under a guard with no deadline, so the program runs until it or this process is killed.
 */
function createGuardSpawner(page: Region, isSandboxed: boolean): QemuSpawner {
  return {
    spawn: async (command, args, descriptors) => {
      const guarded = await spawnGuarded({
        command,
        args: isSandboxed ? args : withoutOption(args, '-sandbox'),
        page: { fd: page.fd, buffer: page.buffer.buffer as ArrayBuffer },
        cwd: '/',
        stdio: descriptors.map((one) => (one === 'socket' ? 'pipe' : one)),
      })
      const { stdio } = guarded.guard
      return {
        pid: guarded.pid,
        sockets: stdio.map((stream) => (stream instanceof Duplex ? stream : undefined)),
        exited: guarded.exited.then(({ code, signal }) => ({
          ...(code !== null && { code }),
          ...(signal !== null && { signal }),
        })),
        kill: () => guarded.kill(),
      }
    },
  }
}

function withoutOption(args: readonly string[], option: string): readonly string[] {
  const at = args.indexOf(option)
  return at < 0 ? args : [...args.slice(0, at), ...args.slice(at + 2)]
}
