/**
 * Builds QEMU's command line. The active host and the standbys need identical machines, down to
 * every address, so both come from one description and differ only in `-incoming defer`.
 */
import {
  firmwareArguments,
  guestDiskNode,
  SECURE_BOOT_ARGUMENTS,
  tpmArguments,
} from './firmware.ts'
import { mappedDisksOf, memorySlots, nvdimmArguments } from './mapped-disks.ts'
import { DESCRIPTOR, DESCRIPTOR_COUNT, pathOf } from './qemu-descriptors.ts'
import {
  type BootDevices,
  checkMachine,
  hasBalloon,
  hasOffloads,
  type LocalDisk,
  MEMORY_BYTES_STEP,
  type QemuMachine,
  type QemuRole,
} from './qemu-machine.ts'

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
