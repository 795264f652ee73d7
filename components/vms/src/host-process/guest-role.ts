/** The types and machine settings that the memory role and the disk role share. */
import { open, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { openPrivateFolder } from '@mycelium/disk'
import {
  type EndophyteHost,
  type EndophyteHostDeps,
  type LocalDisk,
  type MemoryDisk,
  type NetworkCardInit,
  probeProcessor,
  probeQemu,
  type QemuProbe,
  withOwnCpu,
} from '@mycelium/endophyte'
import { answerGuest, LAN_DEVICE_VLAN } from '@mycelium/gateway'
import type { BulkChannelProvider, MonotonicMs, NodeId } from '@mycelium/interface'
import type { NodeChannelsInit } from '@mycelium/rhizomorph'
import { buildCloudSeed } from '../core/cloud-seed.ts'
import { hasOwnCpu } from '../schemas/hardware.ts'
import type { MemoryComparison } from '../schemas/host-figures.ts'
import type { FromHost, HostSetup, Surroundings } from '../host-protocol/host-wire.ts'
import type { CopyTurns } from './copy-turns.ts'
import type { HostTurns } from './host-turns.ts'
import type { MemoryGovernor } from './memory-governor.ts'
import type { StateReporter } from './state-reporter.ts'
import type { LeaseRelease } from './lease-release.ts'

/** The active or standby guest on this host, in either role. */
export interface HostedGuest {
  readonly host: Pick<
    EndophyteHost,
    | 'addEventListener'
    | 'stop'
    | 'shutDown'
    | 'handOver'
    | 'pressPowerButton'
    | 'openScreen'
    | 'reportStall'
  > &
    Partial<
      Pick<
        EndophyteHost,
        'setPeers' | 'setLeaseRequired' | 'setMaxDelay' | 'snapshots' | 'scrubDisk'
      >
    >
  /** Sizes its balloon, and chooses the standbys that get its memory. */
  readonly governor?: MemoryGovernor
  /** Returns true if another host could take over. */
  readonly hasStandby: () => boolean
  /** Compares its memory with its standbys. Absent if its memory is not replicated. */
  readonly verify?: (checkpoints: number, signal: AbortSignal) => Promise<MemoryComparison>
}

export interface RoleContext {
  readonly vm: string
  readonly setup: HostSetup
  /** The channels to this node's daemon. */
  readonly near: BulkChannelProvider
  readonly reporter: StateReporter
  readonly leaseRelease: LeaseRelease
  /** Returns the process id of the last daemon, if it has named one. */
  readonly daemonPid: () => number | undefined
  /** Returns the size of the guest's volume, if there is a daemon that has named it. */
  readonly volumeBytes: () => number | undefined
  /** Returns the last sign of life of a host that has just been reported as down. */
  readonly silentSince: (node: NodeId) => MonotonicMs
  readonly turns: HostTurns
  readonly copyTurns: CopyTurns
  readonly peers: () => readonly NodeId[]
  /** Sends a message to the daemon. Returns false if there is none. */
  readonly tell: (message: FromHost) => boolean
  /** Registers the guest that the daemon's commands apply to. Throws if the process is ending. */
  readonly adopt: (guest: HostedGuest) => void
}

/** Hosts a guest as active or standby. Resolves with the reason when that ends. */
export type GuestRole = (
  deps: EndophyteHostDeps,
  context: RoleContext,
) => Promise<Error | undefined>

/** Returns the settings of the channels between the VM's hosts. */
export function linksOf({ linkCount, linkStrategy }: HostSetup['tuning'] = {}): Pick<
  NodeChannelsInit,
  'linksMin' | 'linksMax' | 'strategy'
> {
  return {
    ...(linkCount && { linksMin: linkCount, linksMax: linkCount }),
    ...(linkStrategy && { strategy: linkStrategy }),
  }
}

/** Builds the QEMU machine configuration from the daemon's setup and its latest surroundings. */
export async function machineOf(
  setup: HostSetup,
  leaseSocket: string,
  latest: () => Pick<Surroundings, 'mayLogBlocks'>,
): Promise<EndophyteHostDeps['machine']> {
  const { accelerator, cpus, memoryMebibytes, mac, disk } = setup
  const { kernelPath, initrdPath, kernelArguments, systemDiskPath, scratch } = setup
  const { firmware, hasSecureBoot, tpmKey, diskBus, cdromPath, secondCdromPath } = setup
  const qemu = await probeQemu(setup.hardware)
  const hardware = await hardwareOf(setup, qemu)
  const snapshotFormat = (): 1 | 2 => (latest().mayLogBlocks ? 2 : 1)
  return {
    qemu,
    accelerator,
    ...(hardware && { hardware }),
    vcpus: cpus,
    guest: { kernelPath, initrdPath },
    ...{ kernelArguments, firmware, hasSecureBoot, diskBus },
    ...(tpmKey && { tpmKey: Buffer.from(tpmKey, 'base64') }),
    hasCeiling: setup.hasColdCeiling === true,
    memoryBytes: memoryMebibytes * 2 ** 20,
    leaseSocket,
    // QEMU has asked for transparent huge pages by then, so all of the memory gets them at once.
    // Memory that was given back might not get them again.
    ...(setup.tuning?.hugePages && { deviceArguments: ['-mem-prealloc'], reportsFreePages: false }),
    ...(mac !== undefined && { networkCard: networkCardOf(mac, setup) }),
    ...(disk && { disk: { ...disk, setsAsideNewer: true, snapshotFormat } }),
    localDisks: [
      ...(systemDiskPath ? [await systemDiskOf(systemDiskPath)] : []),
      ...[cdromPath, secondCdromPath].flatMap((path) => (path ? { path, isCdrom: true } : [])),
      ...seedDisksOf(setup),
      ...(scratch ? [{ path: await makeScratch(scratch), isWritable: true }] : []),
    ],
  }
}

/** QEMU is asked for the CPU, since a daemon that has just started does not know it yet. */
async function hardwareOf(setup: HostSetup, qemu: QemuProbe): Promise<HostSetup['hardware']> {
  const { accelerator, hardware, cpus } = setup
  if (hardware === undefined || !hasOwnCpu(setup)) return hardware
  return withOwnCpu({ accelerator, hardware }, await probeProcessor({ qemu }), cpus).hardware
}

async function systemDiskOf(path: string): Promise<LocalDisk> {
  return { path, mappedBytes: (await stat(path)).size }
}

/** The seed is on the bus of the VM's disk, since kernels for clouds have no driver for SATA. */
function seedDisksOf({ seed, mac, lanMac, diskBus }: HostSetup): readonly MemoryDisk[] {
  return seed
    ? [{ content: buildCloudSeed({ ...seed, mac, lanMac }), isCdrom: diskBus === 'sata' }]
    : []
}

function networkCardOf(mac: string, setup: HostSetup): NetworkCardInit {
  const { networkModel: model, dhcp, lanMac } = setup
  const guest = dhcp && { ...dhcp, mac }
  const second = lanMac === undefined ? undefined : { mac: lanMac, vlan: LAN_DEVICE_VLAN }
  return { mac, model, second, answer: guest && ((frame) => answerGuest(guest, frame, Date.now())) }
}

/**
 * Creates the sparse scratch disk, keeping what the guest wrote to it on this host before.
 * @returns its path
 */
async function makeScratch({
  folder,
  sizeBytes,
}: NonNullable<HostSetup['scratch']>): Promise<string> {
  const path = join(await openPrivateFolder(folder), 'scratch')
  await using file = await open(path, 'a')
  // QEMU opens it as another user through a descriptor. The private directory keeps all others out.
  await file.chmod(0o666)
  await file.truncate(sizeBytes)
  return path
}

/** Waits until the guest may boot, and says so meanwhile. */
export async function awaitBootTurn(
  { turns, reporter }: Pick<RoleContext, 'turns' | 'reporter'>,
  signal: AbortSignal,
): Promise<void> {
  using _said = reporter.saysMeanwhile('waits for its turn to boot')
  await turns.take('boot', signal)
}
