/** What a guarded machine is created from. */
import { cpuModelOf } from '../core/qemu/qemu-probe.ts'
import type {
  BootDevices,
  GuestHardware,
  LocalDisk,
  MemoryDisk,
  NetworkCardInit,
  QemuAccelerator,
  QemuMachine,
} from '../core/qemu/qemu-machine.ts'
import type { DiskInit } from '../core/disk/disk-init.ts'
import type { QemuProbe } from '../qemu/probe.ts'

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

/** Returns the machine as the guest sees it. */
export function describeMachine(init: GuardedMachineInit, exported?: ExportedDisk): QemuMachine {
  const { qemu, accelerator, memoryBytes, kernelArguments, networkCard } = init
  const { firmware, hasSecureBoot, diskBus, reportsFreePages } = init
  const { architecture, machineType } = qemu
  const cpuModel = cpuModelOf(architecture, accelerator)
  return {
    ...(init.hardware ?? { architecture, machineType, cpuModel }),
    accelerator,
    memoryBytes,
    vcpus: init.vcpus ?? 1,
    ...{ kernelArguments, firmware, hasSecureBoot, diskBus, reportsFreePages },
    hasTpm: init.tpmKey !== undefined,
    qemuMajor: qemu.version.major,
    ...(networkCard && { networkCard }),
    hasDisk: init.disk !== undefined,
    ...(exported && { diskExport: exported.exportName, isMemoryPrivate: init.hasCeiling !== true }),
    localDisks: init.localDisks ?? [],
    deviceArguments: init.deviceArguments ?? [],
  }
}
