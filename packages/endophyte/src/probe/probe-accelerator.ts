/** Finds out whether VMs can use KVM here, by booting a guest exactly as a VM is booted. */
import { addAbortListener } from 'node:events'
import { constants } from 'node:fs'
import { access, readFile, stat } from 'node:fs/promises'
import {
  type GuestImage,
  guestKernelArguments,
  hostArchitecture,
  isGuestReady,
} from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { readThreadTimes } from '@mycelium/interface/system'
import { type BootTimes, isBootOverdue } from '../core/probe/boot-limit.ts'
import {
  acceleratedPlatform,
  type HostProcessor,
  readProcessor,
  withGicVersions,
} from '../core/probe/host-abilities.ts'
import { QemuStartError } from '../errors.ts'
import { createGuardedMachine } from '../machine/guarded-machine.ts'
import type { Machine } from '../machine/machine.ts'
import type { QemuAccelerator } from '../core/qemu/qemu-machine.ts'
import { readArmProcessor, registersIn } from './probe-arm.ts'
import { type QemuProbe, queryQemu } from '../qemu/probe.ts'
import type { QemuSpawner } from '../qemu/spawner.ts'

/** The result of {@link probeAccelerator}. */
export interface AcceleratorProbe {
  readonly accelerator: QemuAccelerator
  /** This machine's CPU as guests see it. Absent if their CPU is emulated. */
  readonly processor?: HostProcessor
  /** A human-readable reason for the result. */
  readonly reason: string
  /** A command that would give this user KVM, if there is one. */
  readonly fix?: string
}

export interface AcceleratorProbeInit extends AbortOptions {
  readonly qemu: QemuProbe
  /**
   * The image to boot. A function is called only if there is a KVM to try. A full boot is needed:
   * a faulty KVM can run the firmware and the boot loader, and still fail to run a kernel.
   */
  readonly image: GuestImage | (() => Promise<GuestImage>)
  /**
   * Starts the QEMU that is queried about the CPU. The guest always starts under the guard.
   *
   * @default a spawner whose program ends with this process
   */
  readonly spawner?: QemuSpawner
  /** @default '/dev/kvm' */
  readonly kvmDevice?: string
}

const GUEST_MEMORY_BYTES = 128 * 1_048_576
/** How often the boot is compared with its time limit. */
const POLL_INTERVAL_MS = 250

/**
 * Chooses `kvm` if the demo guest really boots with it, and otherwise `tcg`, which is slower but
 * works everywhere. The guest has the user, guard, machine type and CPU of a new VM on this host.
 * It gets 8 s, not counting time spent waiting for a CPU, and at most a minute. The caller should
 * cache the result. Rejects only on abort.
 */
export async function probeAccelerator(init: AcceleratorProbeInit): Promise<AcceleratorProbe> {
  return await probeUntil(isBootOverdue, init)
}

type IsOverdue = (times: BootTimes) => boolean

/** Implements {@link probeAccelerator}, and gives up on the guest when `isOverdue` says so. */
export async function probeUntil(
  isOverdue: IsOverdue,
  init: AcceleratorProbeInit,
): Promise<AcceleratorProbe> {
  const { qemu, kvmDevice = '/dev/kvm', signal } = init
  const tcg = (reason: string): AcceleratorProbe => ({ accelerator: 'tcg', reason })
  signal?.throwIfAborted()
  if (qemu.architecture !== hostArchitecture()) return tcg('the guest has another architecture')
  try {
    await access(kvmDevice, constants.R_OK | constants.W_OK)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') {
      return tcg(`${kvmDevice} does not exist: no hardware virtualisation here`)
    }
    const fix = await accessFix(kvmDevice)
    return { ...tcg(`${kvmDevice} may not be opened by this user`), fix }
  }
  try {
    const found = await probeProcessor(init)
    const image = typeof init.image === 'function' ? await init.image() : init.image
    const processor = await bootWithKvm(init, image, found, isOverdue)
    return { accelerator: 'kvm', processor, reason: 'a guest boots with it' }
  } catch (error) {
    signal?.throwIfAborted()
    return { accelerator: 'tcg', ...explainFailure(error, kvmDevice) }
  }
}

/** Explains why no guest booted although this process may open the device. */
export function explainFailure(
  error: unknown,
  device: string,
): Pick<AcceleratorProbe, 'reason' | 'fix'> {
  const output = error instanceof QemuStartError ? firstLine(error.output) : ''
  // This happens only for root, whose QEMU runs as a different user.
  if (output.includes('KVM kernel module: Permission denied')) {
    return {
      reason: `${device} may not be opened by QEMU, which runs as nobody with the device's group`,
      fix: `sudo groupadd -fr kvm && sudo chgrp kvm ${device} && sudo chmod 660 ${device}`,
    }
  }
  const why = output !== '' ? output : messageOf(error)
  return { reason: `${device} exists but does not run a guest: ${why}` }
}

/** Returns a command that gives this user access to a device, through its group if possible. */
export async function accessFix(device: string, groupFile = '/etc/group'): Promise<string> {
  const { mode, gid } = await stat(device)
  const groups = await readFile(groupFile, 'utf8').catch(() => '')
  const [, name] = new RegExp(`^([^:]+):[^:]*:${gid}:`, 'm').exec(groups) ?? []
  const isForGroup = (mode & 0o060) === 0o060 && gid !== 0
  if (!isForGroup || name === undefined) return `sudo chown $USER ${device}`
  return `sudo usermod -aG ${name} $USER, then log in again`
}

/**
 * Asks QEMU what KVM offers guests of this machine's CPU, and boots nothing. Rejects if there is no
 * KVM, or if the CPU lacks a feature that all guests need.
 */
export async function probeProcessor(
  init: Pick<AcceleratorProbeInit, 'qemu' | 'spawner' | 'signal'>,
): Promise<HostProcessor> {
  const { architecture, binary } = init.qemu
  if (architecture === 'aarch64') return await queryQemu(binary, 'kvm', init, readArmProcessor)
  const { model } = await queryQemu(binary, 'kvm', init, async (qmp) => {
    return await qmp.execute('query-cpu-model-expansion', { type: 'full', model: { name: 'host' } })
  })
  return readProcessor(model.props ?? {})
}

/** Boots a guest, and returns `processor` with the traits that only a running guest reveals. */
async function bootWithKvm(
  { qemu, signal }: AcceleratorProbeInit,
  guest: GuestImage,
  processor: HostProcessor,
  isOverdue: IsOverdue,
): Promise<HostProcessor> {
  const { architecture, machineTypes } = qemu
  const common = acceleratedPlatform(architecture, [processor])
  const [platform = common] = withGicVersions(
    common,
    [{ architecture, machineTypes, kvm: processor }],
    1,
  )
  await using machine = createGuardedMachine(
    {
      ...platform,
      qemu,
      guest,
      memoryBytes: GUEST_MEMORY_BYTES,
      kernelArguments: guestKernelArguments(architecture, { memoryMebibytes: 1 }),
    },
    'run',
  )
  await boot(machine, isOverdue, signal)
  if (processor.arm === undefined) return processor
  const state = await machine.stopAndSaveState().state
  return { ...processor, arm: { ...processor.arm, ...registersIn(state) } }
}

/** Starts the machine and resolves when its guest is ready. The caller disposes of the machine. */
async function boot(machine: Machine, isOverdue: IsOverdue, signal?: AbortSignal): Promise<void> {
  signal?.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const startedAt = performance.now()
  let runningSince: number | undefined
  const poll = (): void => {
    const runQueueMs = runningSince === undefined ? 0 : runQueueMsOf(machine)
    const now = performance.now()
    const elapsedMs = now - startedAt
    if (!isOverdue({ elapsedMs, runningMs: now - (runningSince ?? now), runQueueMs })) return
    reject(new Error(`it did not boot in ${Math.floor(elapsedMs / 1_000)} s`))
  }
  const timer = setInterval(poll, POLL_INTERVAL_MS)
  using _ = signal && addAbortListener(signal, () => reject(signal.reason))
  machine.addEventListener('console', ({ detail }) => {
    if (detail.lines.some(isGuestReady)) resolve()
  })
  machine
    .start()
    .then(async () => {
      machine.addEventListener('exited', ({ detail }) => {
        reject(new Error(`QEMU ended: ${detail.reason}`))
      })
      await machine.cont()
      runningSince = performance.now()
    })
    .catch(reject)
  try {
    await promise
  } finally {
    clearInterval(timer)
  }
}

function runQueueMsOf({ pid, vcpuThreads: [thread = pid] }: Machine): number {
  return readThreadTimes({ pid, thread }).waitedMs
}

/** Returns the first line without the program name that prefixes it. */
function firstLine(text: string): string {
  const [line = ''] = text.trim().split('\n', 1)
  return line.replace(/^\S+: /, '')
}
