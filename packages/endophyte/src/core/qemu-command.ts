/**
 * QEMU's command line. The active and the waiting side must have the same machine to the last
 * address, so both are built here from one description; only `-incoming defer` differs.
 */

export type QemuArchitecture = 'x86_64' | 'aarch64'
export type QemuAccelerator = 'kvm' | 'tcg'
/** Of arm64's Generic Interrupt Controller. */
export type GicVersion = 2 | 3

/** What a guest finds when it boots, and goes on finding on whatever host it runs. */
export interface GuestHardware {
  readonly architecture: QemuArchitecture
  /** With its version, as `pc-q35-7.2`: a name without one means another machine in each QEMU. */
  readonly machineType: string
  /** A named model with its version, never `host`: hosts differ. */
  readonly cpuModel: string
  /** Under KVM only a host of the same shows it; emulated it is a name. @default the model's */
  readonly cpuMaker?: string
  /** What the processor has beside its model, as QEMU calls it. @default [] */
  readonly cpuFeatures?: readonly string[]
  /**
   * Tables that describe the machine. QEMU fills them up to whole pages of its host, and has no
   * room for those of a host with larger pages. Guests on arm64 have a device tree instead.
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
}

/** The machine as the guest sees it. Equal on all hosts of one VM. */
export interface QemuMachine extends GuestHardware {
  readonly accelerator: QemuAccelerator
  /** A multiple of {@link MEMORY_BYTES_STEP}. */
  readonly memoryBytes: number
  /**
   * Its RAM is QEMU's own anonymous memory, not the inherited memory file. Nobody can replicate
   * that, but it gets transparent huge pages, which distributions deny to shared memory.
   *
   * @default false
   */
  readonly isMemoryPrivate?: boolean
  readonly vcpus: number
  /** The kernel's command line. */
  readonly kernelArguments: string
  /** @default none */
  readonly networkCard?: NetworkCardInit
  /** A disk, served over a descriptor. @default false */
  readonly hasDisk?: boolean
  /** In place of that: an export of the NBD server whose socket the descriptor names. */
  readonly diskExport?: string
  /** Behind that disk, in order: raw files, from descriptor {@link DESCRIPTOR_COUNT} on. */
  readonly localDisks?: readonly LocalDisk[]
  /** Further arguments, in order; addresses must be fixed. */
  readonly deviceArguments: readonly string[]
}

/** A virtio card. Its cable is a descriptor, as all that QEMU has. */
export interface NetworkCardInit {
  /** As `52:54:00:12:34:56`. */
  readonly mac: string
}

/** A virtio disk, /dev/vda for its guest. It is kept in a folder of each host. */
export interface DiskInit {
  /** The disk's own on this host; made with mode 0700 if it is missing. */
  readonly folder: string
  /** A multiple of 4,096; equal on all hosts. */
  readonly sizeBytes: number
  /** A raw image that the disk holds when the guest starts for the first time. @default zeroes */
  readonly imagePath?: string
}

/**
 * A raw file of this host as a virtio disk, outside the epochs. A guest whose memory goes on
 * elsewhere may have only such as are read-only, and equal on all hosts.
 */
export interface LocalDisk {
  /** Open to everybody by its own mode, as far as the guest may use it: QEMU is another user. */
  readonly path: string
  /** @default false */
  readonly isWritable?: boolean
}

/** `-m` in whole MiB, so that QEMU never rounds up and RAM stays exactly as large as its file. */
export const MEMORY_BYTES_STEP = 1_048_576
/** Under this the demo's kernel does not boot. */
export const MEMORY_BYTES_MIN: number = 64 * MEMORY_BYTES_STEP
/** 1 TiB, far above what can be replicated in time; keeps all arithmetic exact. */
export const MEMORY_BYTES_MAX: number = 2 ** 40
/** What a q35 machine takes without an interrupt remapper is 255. */
export const VCPUS_MAX = 255
/** COMMAND_LINE_SIZE of Linux on x86-64 and arm64. */
export const KERNEL_ARGUMENTS_BYTES_MAX = 2_047

/** How long QEMU waits for an NBD server that is away: a year. */
const RECONNECT_SECONDS = 365 * 86_400

/** The numbers of QEMU's descriptors. On both sides the same, because they stand in its
 * arguments. */
export const DESCRIPTOR = {
  qmp: 3,
  console: 4,
  incoming: 5,
  memory: 6,
  state: 7,
  kernel: 8,
  initrd: 9,
  network: 10,
  disk: 11,
  outgoing: 12,
} as const
export const DESCRIPTOR_COUNT = 13

/** Where QEMU writes the device state: a file without a name. */
export const STATE_PATH: string = path(DESCRIPTOR.state)
/** Where a waiting QEMU reads its state. */
export const INCOMING_URI: string = `fd:${DESCRIPTOR.incoming}`
/** Where QEMU connects to migrate: QEMU 7.2 takes no number of a descriptor for that. */
export const OUTGOING_URI: string = `unix:${path(DESCRIPTOR.outgoing)}`

/**
 * Everything a QEMU that runs one guest may not do. `resourcecontrol=deny` forbids scheduling and
 * affinity changes; those of the vCPU threads are made from outside.
 */
const SANDBOX = 'on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny'

/**
 * - `run`: boots the guest
 * - `wait`: a backup, which loads a state later
 * - `try`: loads a state, and does nothing more: what it writes to the memory it keeps to itself,
 *   and it has no disk to write to
 */
export type QemuRole = 'run' | 'wait' | 'try'

/**
 * The arguments of QEMU, without its name. It starts paused.
 *
 * @throws {RangeError} a number or text is out of its bounds
 */
export function buildQemuArguments(machine: QemuMachine, role: QemuRole): string[] {
  checkMachine(machine)
  const share = role === 'try' ? 'off' : 'on'
  const mebibytes = `${machine.memoryBytes / MEMORY_BYTES_STEP}M`
  return [
    '-nodefaults',
    '-no-user-config',
    '-sandbox',
    SANDBOX,
    '-display',
    'none',
    ...(machine.architecture === 'x86_64' ? ['-vga', 'none'] : []),
    // suppress-vmdesc: the joined stream has no description of itself at its end, and must need
    // none.
    '-machine',
    `${machine.machineType},memory-backend=mem,suppress-vmdesc=on` +
      (machine.hasAcpi === false ? ',acpi=off' : '') +
      (machine.gicVersion === undefined ? '' : `,gic-version=${machine.gicVersion}`),
    '-accel',
    machine.accelerator,
    '-cpu',
    describeCpu(machine),
    '-m',
    mebibytes,
    '-smp',
    `${machine.vcpus}`,
    // A named file, not memory-backend-memfd: from QEMU 8.1 on x-ignore-shared skips only these.
    '-object',
    machine.isMemoryPrivate === true
      ? `memory-backend-ram,id=mem,size=${mebibytes}`
      : `memory-backend-file,id=mem,size=${mebibytes},share=${share},` +
        `mem-path=${path(DESCRIPTOR.memory)}`,
    '-kernel',
    path(DESCRIPTOR.kernel),
    '-initrd',
    path(DESCRIPTOR.initrd),
    '-append',
    machine.kernelArguments,
    '-chardev',
    `socket,id=qmp,fd=${DESCRIPTOR.qmp}`,
    '-mon',
    'chardev=qmp,mode=control',
    '-chardev',
    `socket,id=console,fd=${DESCRIPTOR.console}`,
    '-serial',
    'chardev:console',
    ...networkArguments(machine.networkCard),
    ...(machine.hasDisk === true ? diskArguments(role) : []),
    ...(machine.diskExport === undefined ? [] : exportArguments(machine.diskExport)),
    ...(machine.localDisks ?? []).flatMap(localDiskArguments),
    ...machine.deviceArguments,
    // A guest that ends must not take QEMU with it: its death would call the backup.
    '-action',
    'shutdown=pause,panic=pause',
    '-S',
    ...(role === 'run' ? [] : ['-incoming', 'defer']),
  ]
}

function describeCpu({ architecture, cpuModel, cpuMaker, cpuFeatures = [] }: QemuMachine): string {
  if (architecture === 'aarch64') return cpuModel
  const maker = cpuMaker === undefined ? [] : [`vendor=${cpuMaker}`]
  const features = cpuFeatures.map((name) => `${name}=on`)
  // enforce: rather no start than a CPU that lacks what the other side's has.
  return [cpuModel, ...maker, ...features, 'enforce'].join(',')
}

/** Without a header for offloads, which this kind of socket has not, QEMU turns them all off: each
 * frame is complete. `romfile=`: nobody boots from it. */
function networkArguments(card: NetworkCardInit | undefined): readonly string[] {
  if (card === undefined) return []
  return [
    '-netdev',
    `stream,id=network,addr.type=fd,addr.str=${DESCRIPTOR.network}`,
    '-device',
    `virtio-net-pci,netdev=network,mac=${card.mac},romfile=`,
  ]
}

/** Nothing is kept in QEMU, and what the guest frees is given back. */
function diskArguments(role: QemuRole): readonly string[] {
  const node = 'node-name=disk,discard=unmap,cache.direct=on'
  const disk =
    role === 'try'
      ? `driver=null-co,${node},read-zeroes=on`
      : `driver=nbd,${node},server.type=fd,server.str=${DESCRIPTOR.disk}`
  return ['-blockdev', disk, '-device', 'virtio-blk-pci,drive=disk']
}

/** The guest sees no error: it waits for a server that is away, and is halted by a refusal. */
function exportArguments(name: string): readonly string[] {
  const blockdev = {
    driver: 'nbd',
    'node-name': 'disk',
    discard: 'unmap',
    server: { type: 'unix', path: path(DESCRIPTOR.disk) },
    export: name,
    'reconnect-delay': RECONNECT_SECONDS,
  }
  const device = 'virtio-blk-pci,drive=disk,werror=stop,rerror=stop'
  return ['-blockdev', JSON.stringify(blockdev), '-device', device]
}

/** Without locks: several QEMUs read one file. A full disk of the host halts the guest. */
function localDiskArguments({ isWritable }: LocalDisk, index: number): readonly string[] {
  const file = `driver=file,node-name=local${index},filename=${path(DESCRIPTOR_COUNT + index)}`
  return [
    ...['-blockdev', `${file},locking=off,${isWritable ? 'discard=unmap' : 'read-only=on'}`],
    ...['-device', `virtio-blk-pci,drive=local${index}`],
  ]
}

/** A descriptor as a path: QEMU opens it anew, so permissions of the file count, not those of the
 * folders above it. */
function path(descriptor: number): string {
  return `/proc/self/fd/${descriptor}`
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
  const { cpuMaker = cpuModel, cpuFeatures = [], gicVersion = 2 } = machine
  if (![2, 3].includes(gicVersion)) {
    throw new RangeError(`gicVersion must be 2 or 3, got ${gicVersion}`)
  }
  const names = Object.entries({ machineType, cpuModel, cpuMaker })
  for (const feature of cpuFeatures) names.push(['cpuFeatures', feature])
  for (const [name, value] of names) {
    // A comma would begin a further option.
    if (!/^[\w.-]+$/.test(value)) {
      throw new RangeError(
        `${name} must be letters, digits, '.', '_' or '-', got ` + JSON.stringify(value),
      )
    }
  }
  const { mac } = machine.networkCard ?? {}
  if (mac !== undefined && !/^[\da-f][02468ace](?::[\da-f]{2}){5}$/i.test(mac)) {
    throw new RangeError(`mac must be like 52:54:00:12:34:56, and of one card, got ${mac}`)
  }
  const bytes = new TextEncoder().encode(kernelArguments).length
  if (bytes > KERNEL_ARGUMENTS_BYTES_MAX || /[\0\n]/.test(kernelArguments)) {
    throw new RangeError(
      `kernelArguments must be one line of at most ` +
        `${KERNEL_ARGUMENTS_BYTES_MAX} bytes, got ${bytes} bytes`,
    )
  }
}
