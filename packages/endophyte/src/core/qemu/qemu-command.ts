/**
 * Builds QEMU's command line. The active host and the standbys need identical machines, down to
 * every address, so both come from one description and differ only in `-incoming defer`.
 */
import {
  type Firmware,
  firmwareArguments,
  guestDiskNode,
  SECURE_BOOT_ARGUMENTS,
  tpmArguments,
} from './firmware.ts'
import { mappedDisksOf, memorySlots, nvdimmArguments } from './mapped-disks.ts'
import { DESCRIPTOR, DESCRIPTOR_COUNT, pathOf } from './qemu-descriptors.ts'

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

/** The initial content of a disk. */
export interface DiskContent {
  /**
   * A raw image of what the guest sees.
   * @default zeroes
   */
  readonly imagePath?: string
  /** With `uefi`, its initial variables. They take the first MiB, which the guest does not see. */
  readonly variablesPath?: string
}

/** A replicated virtio disk, /dev/vda in the guest. Each host keeps its copy in a directory. */
export interface DiskInit extends DiskContent {
  /** The disk's own directory on this host. It is created with mode 0700 if it is missing. */
  readonly folder: string
  /** The size, a multiple of 4,096. It must be the same on all hosts. */
  readonly sizeBytes: number
  /**
   * The smaller sizes that the disk has had. A copy of such a size grows when it is opened. Any
   * other size is an error, because the copy may have been truncated.
   * @default []
   */
  readonly earlierSizes?: readonly number[]
  /**
   * If true, a standby does not overwrite a copy that may be newer than the guest's disk because
   * the lease store was restored. It ends instead, and renames the directory to `FOLDER.EPOCH`.
   * @default false
   */
  readonly setsAsideNewer?: boolean
  /**
   * Returns the stored format for this host's next snapshot. Format 1 makes small writes much
   * slower, but version 0.2.0 cannot open a copy while it has a snapshot of format 2.
   * @default () => 2
   */
  readonly snapshotFormat?: () => 1 | 2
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

/** How long QEMU waits for an unreachable NBD server: a year. */
const RECONNECT_SECONDS = 365 * 86_400

/**
 * QEMU's seccomp restrictions. `resourcecontrol=deny` forbids scheduling and affinity changes, so
 * those of the vCPU threads are made from outside.
 */
const SANDBOX = 'on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny'

/**
 * The card offloads checksums and TCP over IPv4, and only for what the guest sends. QEMU omits the
 * offloads for UDP by itself, because the library refuses them.
 */
const OFFLOADS =
  'csum=on,host_tso4=on,host_tso6=off,host_ecn=off,gso=off,' +
  'guest_csum=off,guest_tso4=off,guest_tso6=off,guest_ecn=off'

/** Its own PCI slot, so that the other devices keep theirs when a guest gets a second card. */
const SECOND_CARD_SLOT = '0x10'

/**
 * Each pause waits for all requests in the queues of a replicated disk, and they all belong to its
 * checkpoint. QEMU's default is a queue of 256 for each vCPU.
 */
const SHORT_QUEUE = 'num-queues=1,queue-size=32'

/**
 * - `run`: boots the guest
 * - `wait`: belongs to a standby, and loads a state later
 * - `try`: only tests whether a state loads. Its memory is copy-on-write, and it has no real disk.
 */
export type QemuRole = 'run' | 'wait' | 'try'

/**
 * Builds QEMU's arguments, without the program name. The guest starts paused.
 *
 * @throws {RangeError} if a number or text is out of bounds
 */
export function buildQemuArguments(machine: QemuMachine, role: QemuRole): string[] {
  checkMachine(machine)
  const share = role === 'try' ? 'off' : 'on'
  const mebibytes = `${machine.memoryBytes / MEMORY_BYTES_STEP}M`
  const mapped = mappedDisksOf(machine)
  return [
    '-nodefaults',
    '-no-user-config',
    '-sandbox',
    SANDBOX,
    '-display',
    'none',
    ...(machine.architecture === 'x86_64' ? ['-vga', 'none'] : []),
    // suppress-vmdesc: the joined stream has no trailing description, so QEMU must not expect one.
    '-machine',
    `${machine.machineType},memory-backend=mem,suppress-vmdesc=on` +
      (mapped.length > 0 ? ',nvdimm=on' : '') +
      (machine.hasAcpi === false ? ',acpi=off' : '') +
      (machine.gicVersion === undefined ? '' : `,gic-version=${machine.gicVersion}`),
    '-accel',
    machine.accelerator,
    '-cpu',
    describeCpu(machine),
    '-m',
    mebibytes + memorySlots(machine.memoryBytes, mapped),
    '-smp',
    `${machine.vcpus}`,
    // This is not memory-backend-memfd: since QEMU 8.1, x-ignore-shared skips only named files.
    '-object',
    machine.isMemoryPrivate === true
      ? `memory-backend-ram,id=mem,size=${mebibytes}`
      : `memory-backend-file,id=mem,size=${mebibytes},share=${share},` +
        `mem-path=${pathOf(DESCRIPTOR.memory)}`,
    ...(machine.firmware ? [] : kernelArgumentsOf(machine)),
    '-chardev',
    `socket,id=qmp,fd=${DESCRIPTOR.qmp}`,
    '-mon',
    'chardev=qmp,mode=control',
    '-chardev',
    `socket,id=console,fd=${DESCRIPTOR.console}`,
    '-serial',
    'chardev:console',
    ...notifierArguments(machine),
    ...networkArguments(machine),
    ...(machine.hasDisk === true ? diskArguments(machine, role) : []),
    ...(machine.diskExport === undefined ? [] : exportArguments(machine)),
    ...(machine.firmware ? firmwareArguments(machine.firmware) : []),
    ...(machine.hasSecureBoot ? SECURE_BOOT_ARGUMENTS : []),
    ...(machine.hasTpm ? tpmArguments(tpmDescriptor(machine)) : []),
    ...(machine.localDisks ?? []).flatMap(localDiskArguments),
    ...mapped.flatMap(nvdimmArguments),
    ...machine.deviceArguments,
    ...balloonArguments(machine),
    // QEMU must outlive a guest that shuts down, because its exit would trigger a takeover.
    '-action',
    'shutdown=pause,panic=pause',
    '-S',
    ...(role === 'run' ? [] : ['-incoming', 'defer']),
  ]
}

function kernelArgumentsOf({ kernelArguments }: QemuMachine): readonly string[] {
  const [kernel, initrd] = [pathOf(DESCRIPTOR.kernel), pathOf(DESCRIPTOR.initrd)]
  return ['-kernel', kernel, '-initrd', initrd, '-append', kernelArguments]
}

function describeCpu({ architecture, cpuModel, cpuMaker, cpuFeatures = [] }: QemuMachine): string {
  if (architecture === 'aarch64') return cpuModel
  const maker = cpuMaker === undefined ? [] : [`vendor=${cpuMaker}`]
  const features = cpuFeatures.map((name) => `${name}=on`)
  // enforce: refuse to start rather than lack a CPU feature that the other hosts have.
  return [cpuModel, ...maker, ...features, 'enforce'].join(',')
}

/**
 * QEMU removes each device's ioeventfds from KVM at every pause, and adds them again. A disk that
 * has them does the same with its irqfds, for which Linux 6.1 waits for whole SRCU grace periods.
 * So the disks of a guest that is checkpointed have none. Neither the guest nor its saved state
 * differs.
 *
 * The network card keeps its ioeventfds, because only then does QEMU look at its queues when a
 * loaded guest resumes. A state that was saved while the card's socket was full has frames in the
 * transmit queue, and the guest would never announce them again.
 */
function notifierArguments(machine: QemuMachine): readonly string[] {
  const isCheckpointed = machine.isMemoryPrivate !== true && machine.diskExport === undefined
  return machine.accelerator === 'kvm' && isCheckpointed
    ? ['-global', 'virtio-blk-pci.ioeventfd=off']
    : []
}

/** Whether the machine's card has offloads, for which QEMU must load `card-library.ts`. */
export function hasOffloads({
  deviceVersion,
  networkCard: card,
}: Pick<QemuMachine, 'deviceVersion' | 'networkCard'>): boolean {
  return deviceVersion === 2 && card !== undefined && card.model !== 'e1000'
}

/**
 * The socket carries complete frames with either backend. `stream` has no header for offloads, so
 * QEMU disables them. `romfile=` omits the boot ROM, since no guest boots from the network.
 */
function networkArguments(machine: QemuMachine): readonly string[] {
  const { networkCard: card } = machine
  if (card === undefined) return []
  const model = card.model === 'e1000' ? 'e1000' : 'virtio-net-pci'
  const argumentsOf = (id: string, socket: number, options: string): readonly string[] => {
    const device = `${model},netdev=${id},${options},romfile=`
    return hasOffloads(machine)
      ? ['-netdev', `tap,id=${id},fd=${socket}`, '-device', `${device},${OFFLOADS}`]
      : ['-netdev', `stream,id=${id},addr.type=fd,addr.str=${socket}`, '-device', device]
  }
  const first = argumentsOf('network', DESCRIPTOR.network, `mac=${card.mac}`)
  if (card.second === undefined) return first
  const options = `mac=${card.second.mac},addr=${SECOND_CARD_SLOT}`
  return [...first, ...argumentsOf('second', secondCardDescriptor(machine), options)]
}

/** Returns the number of the second card's socket, which follows the local disks. */
export function secondCardDescriptor({ localDisks = [] }: Pick<QemuMachine, 'localDisks'>): number {
  return DESCRIPTOR_COUNT + localDisks.length
}

function tpmDescriptor(machine: QemuMachine): number {
  return secondCardDescriptor(machine) + (machine.networkCard?.second ? 1 : 0)
}

/** Whether the machine has a balloon, for which a replicated one needs `hole-log.ts`. */
export function hasBalloon({ deviceVersion }: Pick<QemuMachine, 'deviceVersion'>): boolean {
  return deviceVersion === 2
}

/**
 * It is the last device, so that the others keep their addresses when a guest gets it. Only from
 * QEMU 10 on does it have ioeventfds, which would lengthen each pause, and an option for them.
 */
function balloonArguments(machine: QemuMachine): readonly string[] {
  if (!hasBalloon(machine)) return []
  const { reportsFreePages = true, qemuMajor = 0 } = machine
  const reporting = reportsFreePages ? 'on' : 'off'
  const device = `virtio-balloon-pci,id=balloon,free-page-reporting=${reporting}`
  return ['-device', qemuMajor >= 10 ? `${device},ioeventfd=off` : device]
}

function diskDevice({ firmware, diskBus }: BootDevices): string {
  const device = diskBus === 'sata' ? 'ide-hd,bus=ide.0' : 'virtio-blk-pci'
  // share-rw: the flash with UEFI's variables writes to another part of the same node.
  return `${device},drive=${guestDiskNode(firmware)}${firmware ? ',bootindex=0,share-rw=on' : ''}`
}

/** QEMU caches nothing, and passes the guest's discards on. */
function diskArguments(machine: QemuMachine, role: QemuRole): readonly string[] {
  const node = 'node-name=disk,discard=unmap,cache.direct=on'
  const disk =
    role === 'try'
      ? `driver=null-co,${node},read-zeroes=on`
      : `driver=nbd,${node},server.type=fd,server.str=${DESCRIPTOR.disk}`
  const isShort = machine.deviceVersion === 2 && machine.diskBus !== 'sata'
  return ['-blockdev', disk, '-device', diskDevice(machine) + (isShort ? `,${SHORT_QUEUE}` : '')]
}

/**
 * Without a geometry, QEMU guesses one from the disk's first sector, and so cannot start before the
 * disk answers (`blkconf_geometry`). Only firmware uses it. This is what QEMU gives a large disk.
 */
const GEOMETRY = 'cyls=16383,heads=16,secs=63'

/** The guest never sees an error: it waits for an unreachable server, and an error halts it. */
function exportArguments(machine: QemuMachine): readonly string[] {
  const blockdev = {
    driver: 'nbd',
    'node-name': 'disk',
    discard: 'unmap',
    server: { type: 'unix', path: pathOf(DESCRIPTOR.disk) },
    export: machine.diskExport,
    'reconnect-delay': RECONNECT_SECONDS,
  }
  const geometry = machine.firmware ? '' : `,${GEOMETRY}`
  const device = `${diskDevice(machine)}${geometry},werror=stop,rerror=stop`
  // Linux would have SeaBIOS read the disk before the kernel starts (`query_edd`). With a strict
  // boot order, SeaBIOS ignores the disks that are not in it.
  const order = machine.firmware || machine.architecture !== 'x86_64' ? [] : ['-boot', 'strict=on']
  return ['-blockdev', JSON.stringify(blockdev), '-device', device, ...order]
}

/** Locking is off because several QEMUs read one file. A full host disk halts the guest. */
function localDiskArguments(
  { isWritable, isCdrom }: Omit<LocalDisk, 'path'>,
  index: number,
): readonly string[] {
  const file = `driver=file,node-name=local${index},filename=${pathOf(DESCRIPTOR_COUNT + index)}`
  const device = isCdrom ? `ide-cd,bus=ide.${index + 1},bootindex=${index + 1}` : 'virtio-blk-pci'
  return [
    ...['-blockdev', `${file},locking=off,${isWritable ? 'discard=unmap' : 'read-only=on'}`],
    ...['-device', `${device},drive=local${index}`],
  ]
}

function checkMachine(machine: QemuMachine): void {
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
