/**
 * Fault-tolerant VMs (endophytes). The memory and device state of an unmodified guest are
 * replicated to standby hosts, which resume it from its last checkpoint when the active host fails.
 * In this API a checkpoint is called an "epoch".
 *
 * @packageDocumentation
 */
import { checkRealRange, type Defaulted } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { LEASE_TTL_MS_MAX, LEASE_TTL_MS_MIN } from '@mycelium/lease/core'
import { createBoottimeClock, createPacer } from '@mycelium/ram'
import { BootingVmHost } from './booting/booting-host.ts'
import type { BootingConfig, BootingHost, BootingHostDeps } from './booting/types.ts'
import { INTERVAL_MS_MAX, INTERVAL_MS_MIN, MAX_DELAY_RANGE } from './constants.ts'
import { MachineFactory } from './machine/machine-factory.ts'
import { pacerInitOf } from './checkpoint/guest-pacing.ts'
import type { EndophyteHost, EndophyteHostDeps, VmConfig } from './host-types.ts'
import { VmHost } from './host.ts'

export type {
  AttachedDisk,
  BootingConfig,
  BootingEvents,
  BootingHost,
  BootingHostDeps,
  DiskRequest,
} from './booting/types.ts'
export type { BootOrder } from './core/booting/boot-turn.ts'
export { KERNEL_ARGUMENTS_BYTES_MAX } from './core/qemu/qemu-machine.ts'
export { type DiskState, holdsAll, type LastLease } from './core/disk/disk-state.ts'
export { type DiskCopyOptions, exportDisk, importDisk } from './disk/disk-export.ts'
export { asideFolderOf, readDiskState, readDiskTime, setAsideIfAhead } from './disk/disk-files.ts'
export type { DiskScrubResult } from './disk/disk-scrub.ts'
export {
  type DiskSnapshots,
  type IdleDisk,
  openBlankDisk,
  openIdleDisk,
} from './disk/disk-snapshots.ts'
export { receiveDisk, sendDisk } from './disk/disk-transfer.ts'
export { writeDiskContent, writeImage } from './disk/write-image.ts'
export { createDeadlineRegion, spawnGuarded } from './machine/guard.ts'
export type {
  DeadlinePage,
  GuardedExit,
  GuardedInit,
  GuardedProcess,
  SocketPlace,
} from './machine/guard.ts'
export type {
  BootDevices,
  GicVersion,
  GuestHardware,
  LocalDisk,
  MemoryDisk,
  NetworkCardInit,
  QemuAccelerator,
  QemuArchitecture,
} from './core/qemu/qemu-machine.ts'
export type { DiskContent, DiskInit } from './core/disk/disk-init.ts'
export type { GuardedMachineInit, GuestFiles } from './machine/machine-init.ts'
export type { QmpVersion } from './core/qemu/qmp-session.ts'
export type { QemuVersion } from './core/qemu/qemu-probe.ts'
export {
  describePlatform,
  type GuestPlatform,
  type HostAbilities,
  type HostProcessor,
  platformsOn,
  whyUnfit,
  withGicVersions,
  withOwnCpu,
} from './core/probe/host-abilities.ts'
export type { TrafficMilestone } from './core/network/first-traffic.ts'
export { ENABLES_AVX } from './core/probe/cpu-features.ts'
export {
  type ArmGuest,
  type ArmTraits,
  gicVersionsFor,
  whyCannotLoad,
} from './core/probe/arm-hosts.ts'
export type { UnprotectedPolicy } from './core/checkpoint/protection.ts'
export { hostsThatCanEnd } from './core/lease/succession.ts'
export {
  decodeVmRecord,
  encodeVmRecord,
  holdersIn,
  type VmDeparture,
  type VmRecord,
  type VmState,
} from './core/vm-record.ts'
export { connectQmp, type QmpClient, type QmpClientDeps } from './qemu/qmp-client.ts'
export type {
  QmpCommand,
  QmpCommandName,
  QmpCommands,
  QmpEvents,
  QmpExecuteArguments,
  QmpGuestCause,
  QmpMigration,
  QmpMigrationParameters,
  QmpPipelineCommand,
  QmpPipelineReturns,
  QmpRunState,
} from './qemu/qmp-commands.ts'
export {
  createDirectSpawner,
  type QemuDescriptor,
  type QemuExit,
  type QemuProcess,
  type QemuSpawner,
  type QemuSpawnOptions,
  type QemuUser,
} from './qemu/spawner.ts'
export {
  type AcceleratorProbe,
  type AcceleratorProbeInit,
  probeAccelerator,
  probeProcessor,
} from './probe/probe-accelerator.ts'
export { type Firmware, UEFI_AREA_BYTES } from './core/qemu/firmware.ts'
export { POWER_BUTTON_MS } from './constants.ts'
export type { InputEvent } from './core/qemu/input-releases.ts'
export { whyNoTpm } from './machine/swtpm.ts'
export { probeOffloads } from './machine/card-library.ts'
export { probeQemu, type QemuProbe, type QemuProbeInit } from './qemu/probe.ts'
export { probeTiers, type TierProbe, type TierProbeInit } from './probe/probe-tiers.ts'
export {
  DiskError,
  GuardMissingError,
  GuardStartError,
  GuestEndedError,
  MachineStateError,
  MigrationStreamError,
  NetworkStreamError,
  NoQemuError,
  NotInSyncError,
  NotMovedError,
  OtherMachineError,
  QemuClosedError,
  QemuFeatureError,
  QemuPausedError,
  QemuStartError,
  QemuVersionError,
  QmpBusyError,
  QmpError,
  QmpLostError,
  RecordError,
  StateError,
  VmLeaseLostError,
} from './errors.ts'
export type { Balloon, BalloonReading } from './qemu/balloon.ts'
export type { Heirs, Heirs as ReleaseRecipients } from './machine/machine.ts'
export type {
  ActiveMemory,
  EndophyteEvents,
  EndophyteHost,
  EndophyteHostDeps,
  EndophyteStats,
  EpochReport,
  ReplicationDelay,
  EpochReport as CheckpointReport,
  HandOverOptions,
  HeldLeases,
  MachineFault,
  MemoryLimits,
  StartOptions,
  VmConfig,
  WatchPeer,
} from './host-types.ts'

/**
 * Creates one host of a VM with memory replication.
 * @throws {RangeError} if a number in `config` is out of range
 */
export function createEndophyteHost(
  deps: Defaulted<EndophyteHostDeps>,
  config: VmConfig,
): EndophyteHost {
  const { ttlMs, maxDelayMs } = config
  if (maxDelayMs !== undefined) checkRealRange('maxDelayMs', maxDelayMs, MAX_DELAY_RANGE)
  for (const name of ['intervalMs', 'outputIntervalMs'] as const) {
    const value = config[name]
    if (value !== undefined) checkRealRange(name, value, [INTERVAL_MS_MIN, INTERVAL_MS_MAX])
  }
  checkRealRange('ttlMs', ttlMs, [LEASE_TTL_MS_MIN, LEASE_TTL_MS_MAX])
  createPacer(pacerInitOf(config)) // validates the pacing settings now, not at a takeover
  const machines = new MachineFactory(deps.machine)
  const host = new VmHost(withClock(deps, createBoottimeClock), config, (role, region) =>
    machines.create(role, region),
  )
  void host.ended.then(() => machines[Symbol.dispose]())
  return host
}

/**
 * Creates one host of a VM that fails over by rebooting.
 * @throws {RangeError} if `config.ttlMs` is out of range
 */
export function createBootingHost(
  deps: Defaulted<BootingHostDeps>,
  config: BootingConfig,
): BootingHost {
  checkRealRange('ttlMs', config.ttlMs, [LEASE_TTL_MS_MIN, LEASE_TTL_MS_MAX])
  const machines = new MachineFactory(deps.machine)
  return new BootingVmHost(withClock(deps, createBoottimeClock), config, machines)
}
