/** The description of a guest's virtual machine, and its limits. */
import type { Firmware } from './firmware.ts'

export type QemuArchitecture = 'x86_64' | 'aarch64'
export type QemuAccelerator = 'kvm' | 'tcg'
/** A version of arm64's Generic Interrupt Controller. */
export type GicVersion = 2 | 3

/** The virtual hardware that a guest boots with, and keeps on every host. */
export interface GuestHardware {
  readonly architecture: QemuArchitecture
  /** A versioned machine type, such as `pc-q35-7.2`. An unversioned one differs in each QEMU. */
  readonly machineType: string
  /** A versioned CPU model. On x86-64 it is never `host`, because hosts differ. */
  readonly cpuModel: string
  /**
   * The CPU vendor. Under KVM it must match the host's.
   * @default the model's
   */
  readonly cpuMaker?: string
  /**
   * CPU features in addition to the model's, by QEMU's names.
   * @default []
   */
  readonly cpuFeatures?: readonly string[]
  /**
   * Whether the machine has ACPI tables. QEMU pads them to the page size of its host, and cannot
   * load those from a host with larger pages. Guests on arm64 use a device tree instead.
   *
   * @default true
   */
  readonly hasAcpi?: boolean
  /**
   * The interrupt controller on arm64.
   *
   * @default QEMU's choice: 2 for up to 8 vCPUs, unless the host's KVM has only 3
   */
  readonly gicVersion?: GicVersion
  /**
   * The version of the virtio devices. With 2, the network card computes checksums and cuts TCP
   * segments for the guest, a replicated disk has one short queue, there is a balloon, and local
   * disks can be mapped. A host needs `hasOffloads`.
   *
   * @default 1
   */
  readonly deviceVersion?: 1 | 2
}

/** How a machine boots, and the kind of its disk. */
export interface BootDevices {
  /**
   * The firmware that boots the disk by its own loader, on x86-64. The machine then has a screen.
   * The firmware's file is given in place of the kernel, and for `bios` the video BIOS in place of
   * the initrd. `uefi` needs a disk.
   *
   * @default none: QEMU starts the kernel
   */
  readonly firmware?: Firmware | undefined
  /**
   * Whether the flash of `uefi` is protected, as OVMF's build for Secure Boot requires.
   * @default false
   */
  readonly hasSecureBoot?: boolean | undefined
  /** @default 'virtio' */
  readonly diskBus?: 'virtio' | 'sata' | undefined
}

/** The machine as the guest sees it. It is the same on all hosts of a VM. */
export interface QemuMachine extends GuestHardware, BootDevices {
  readonly accelerator: QemuAccelerator
  /** The size of the RAM, a multiple of {@link MEMORY_BYTES_STEP}. */
  readonly memoryBytes: number
  /**
   * Whether the RAM is QEMU's anonymous memory instead of the inherited memory file. Such RAM
   * cannot be replicated, but it gets transparent huge pages, which distributions disable for
   * shared memory.
   *
   * @default false
   */
  readonly isMemoryPrivate?: boolean
  /**
   * Whether the guest's free pages return to the host, if it has a balloon.
   * @default true
   */
  readonly reportsFreePages?: boolean | undefined
  readonly vcpus: number
  /** The kernel's command line. */
  readonly kernelArguments: string
  /** @default none */
  readonly networkCard?: NetworkCardInit
  /**
   * Whether the machine has a disk that is served over a connected socket.
   * @default false
   */
  readonly hasDisk?: boolean
  /** The alternative to `hasDisk`: an export of the NBD server behind the disk descriptor. */
  readonly diskExport?: string
  /** Whether it has a TPM, whose control channel follows the last other descriptor. */
  readonly hasTpm?: boolean
  /** Further disks in order, as raw files from descriptor `DESCRIPTOR_COUNT` on. */
  readonly localDisks?: readonly (LocalDisk | MemoryDisk)[]
  /** Further arguments for QEMU, in order. Device addresses must be fixed. */
  readonly deviceArguments: readonly string[]
  /** The major version of this host's QEMU. Neither the guest nor its saved state depends on it. */
  readonly qemuMajor?: number
}

/** A network card. QEMU exchanges its frames over an inherited socket. */
export interface NetworkCardInit {
  /** The MAC address, such as `52:54:00:12:34:56`. */
  readonly mac: string
  /** @default 'virtio' */
  readonly model?: 'virtio' | 'e1000' | undefined
  /**
   * Sees each frame of the guest, without its length prefix. If it returns a length-prefixed reply,
   * the guest gets that at once, and its frame goes no further. It must keep no state, since a
   * takeover may undo the frame.
   */
  readonly answer?: ((frame: Uint8Array) => Uint8Array | undefined) | undefined
  /**
   * A second card of the same model. Its frames are among those of the first, with a tag of IEEE
   * 802.1Q that has this `vlan` id and that the guest does not see.
   * @default none
   */
  readonly second?: { readonly mac: string; readonly vlan: number } | undefined
}

/**
 * A local raw file as a virtio disk that is not replicated. If the guest's memory is replicated,
 * such disks must be read-only and identical on all hosts.
 */
export interface LocalDisk {
  /** The file. Its mode must give all users the access needed, since QEMU runs as another user. */
  readonly path: string
  /** @default false */
  readonly isWritable?: boolean
  /**
   * Whether it is a CD in a SATA drive, from which the firmware boots if the disk has no system.
   * @default false
   */
  readonly isCdrom?: boolean
  /**
   * The file's size, if the guest may map this read-only disk. On x86-64 with `deviceVersion: 2`,
   * a file of whole 2 MiB is then an NVDIMM too, whose pages all guests of a host share.
   */
  readonly mappedBytes?: number
}

/** A small read-only disk that is in no file. Its content must be the same on all hosts. */
export interface MemoryDisk extends Pick<LocalDisk, 'isCdrom'> {
  readonly content: Uint8Array
}

/**
 * - `run`: boots the guest
 * - `wait`: belongs to a standby, and loads a state later
 * - `try`: only tests whether a state loads. Its memory is copy-on-write, and it has no real disk.
 */
export type QemuRole = 'run' | 'wait' | 'try'

/** The granularity of `-m`. With whole MiB QEMU never rounds up, so RAM matches its file. */
export const MEMORY_BYTES_STEP = 1_048_576
/** The smallest RAM in which the demo's kernel boots. */
export const MEMORY_BYTES_MIN: number = 64 * MEMORY_BYTES_STEP
/** The largest RAM, 1 TiB. It is far more than can be replicated, and keeps arithmetic exact. */
export const MEMORY_BYTES_MAX: number = 2 ** 40
/** The most vCPUs that a q35 machine supports without interrupt remapping. */
export const VCPUS_MAX = 255
/** COMMAND_LINE_SIZE of Linux on x86-64 and arm64. */
export const KERNEL_ARGUMENTS_BYTES_MAX = 2_047

/** Whether the machine's card has offloads, for which QEMU must load `card-library.ts`. */
export function hasOffloads({
  deviceVersion,
  networkCard: card,
}: Pick<QemuMachine, 'deviceVersion' | 'networkCard'>): boolean {
  return deviceVersion === 2 && card !== undefined && card.model !== 'e1000'
}

/** Whether the machine has a balloon, for which a replicated one needs `hole-log.ts`. */
export function hasBalloon({ deviceVersion }: Pick<QemuMachine, 'deviceVersion'>): boolean {
  return deviceVersion === 2
}

/** @throws {RangeError} if a number or text is out of bounds */
export function checkMachine(machine: QemuMachine): void {
  const { memoryBytes, vcpus, machineType, cpuModel, kernelArguments } = machine
  if (
    !Number.isSafeInteger(memoryBytes) ||
    memoryBytes < MEMORY_BYTES_MIN ||
    memoryBytes > MEMORY_BYTES_MAX ||
    memoryBytes % MEMORY_BYTES_STEP !== 0
  ) {
    throw new RangeError(
      `memoryBytes must be a multiple of ${MEMORY_BYTES_STEP} from ` +
        `${MEMORY_BYTES_MIN} to ${MEMORY_BYTES_MAX}, got ${memoryBytes}`,
    )
  }
  if (!Number.isSafeInteger(vcpus) || vcpus < 1 || vcpus > VCPUS_MAX) {
    throw new RangeError(`vcpus must be 1 to ${VCPUS_MAX}, got ${vcpus}`)
  }
  if (machine.firmware && machine.architecture !== 'x86_64') {
    throw new RangeError(`firmware needs the architecture x86_64, got ${machine.architecture}`)
  }
  if ((machine.hasSecureBoot || machine.hasTpm) && machine.firmware !== 'uefi') {
    throw new RangeError(`firmware must be uefi for Secure Boot or a TPM, got ${machine.firmware}`)
  }
  const { cpuMaker = cpuModel, cpuFeatures = [], gicVersion = 2 } = machine
  if (![2, 3].includes(gicVersion)) {
    throw new RangeError(`gicVersion must be 2 or 3, got ${gicVersion}`)
  }
  const names = Object.entries({ machineType, cpuModel, cpuMaker })
  for (const feature of cpuFeatures) names.push(['cpuFeatures', feature])
  for (const [name, value] of names) {
    // A comma would start another option.
    if (!/^[\w.-]+$/.test(value)) {
      throw new RangeError(
        `${name} must be letters, digits, '.', '_' or '-', got ` + JSON.stringify(value),
      )
    }
  }
  for (const mac of [machine.networkCard?.mac, machine.networkCard?.second?.mac]) {
    if (mac === undefined || /^[\da-f][02468ace](?::[\da-f]{2}){5}$/i.test(mac)) continue
    throw new RangeError(`mac must be like 52:54:00:12:34:56, and unicast, got ${mac}`)
  }
  const bytes = new TextEncoder().encode(kernelArguments).length
  if (bytes > KERNEL_ARGUMENTS_BYTES_MAX || /[\0\n]/.test(kernelArguments)) {
    throw new RangeError(
      `kernelArguments must be one line of at most ` +
        `${KERNEL_ARGUMENTS_BYTES_MAX} bytes, got ${bytes} bytes`,
    )
  }
}
