/** Handles `vm.change`, which changes a VM's settings and keeps its disk, and `vm.reboot`. */
import { isDeepStrictEqual } from 'node:util'
import { ConflictError, type NodeContext, NotReadyError, UsageError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { checkPrivate } from '@mycelium/lan'
import type { CommandInput, CommandResult } from '../commands.ts'
import { diskBytesOf, withLargerDisk } from '../../core/disks/disk-growth.ts'
import { describeLack, hasRoom } from '../../core/placement/plan-vm-hosts.ts'
import { memoryFor, withColdCeiling } from '../../core/memory/vm-memory.ts'
import { isAppliance, type VmDefinition, withVersion } from '../definition.ts'
import { withPowerCut } from '../describe/describe-vm.ts'
import { startAgain, stoppedOn } from './lifecycle.ts'
import { describeNow } from '../describe/describe-now.ts'
import { definitionOf } from '../store.ts'
import type { VmManager } from '../vm-manager.ts'
import type { KnownHost } from '../placement/fit-hosts.ts'
import type { VmView } from '../leases/vm-view.ts'
import { checkSurvival } from '../volume/plan-survival.ts'

const MEBIBYTE = 2 ** 20

interface ChangeOptions extends AbortOptions {
  /** The system with which it is to boot. Unlike `renewSystem`, this leaves its devices alone. */
  readonly system?: VmDefinition['image']
  /** Runs before the VM is stopped for another system. */
  readonly beforeNewSystem?: (image: VmDefinition['image']) => Promise<void>
  /** If true, the guest reboots even if nothing changes. */
  readonly isReboot?: boolean
}

export async function vmReboot(
  vms: VmManager,
  { name }: CommandInput<'vm.reboot'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.reboot'>> {
  const { isStopped, firmware } = await definitionOf(vms, name)
  const start = `mycelium vm start ${name}`
  if (isStopped) throw new UsageError(`${name} is stopped: ${start}`)
  if (!firmware)
    throw new UsageError(`${name} boots our kernel: mycelium vm stop ${name}, then ${start}`)
  const { vm } = await vmChange(vms, { name }, { ...options, isReboot: true })
  if (vm.state === 'stopped' && !vm.startsAgain)
    throw new ConflictError(`${name} was stopped meanwhile: ${start}`)
  return { vm }
}

export async function vmChange(
  vms: VmManager,
  input: CommandInput<'vm.change'>,
  { system: given, beforeNewSystem, isReboot, ...options }: ChangeOptions,
): Promise<CommandResult<'vm.change'>> {
  const { name, diskMebibytes = 0, renewSystem } = input
  const before = await definitionOf(vms, name)
  if (renewSystem && !before.hasSystemDisk) throw new UsageError(`${name} has no system disk`)
  const lan = lanChangeOf(vms, before, input)
  // The system of an earlier release would leave the new card without an address.
  const isRenewed = renewSystem === true || (lan?.lanMac !== undefined && before.hasSystemDisk)
  const finding = { ...options, ...(renewSystem && { renew: true as const }) }
  const system = isRenewed ? (await vms.images.findSystem(before.image.name, finding)).ref : given
  const apply = (vm: VmDefinition): VmDefinition => {
    const changed = withChanges({ ...vm, ...lan }, input, system)
    return isRenewed ? vms.formats.withNewDevices(changed) : changed
  }
  await checkChange(vms, before, apply(before))
  // This refuses if no host answers, since the guest may be serving behind a partition.
  if (!before.belongsTo) await vms.survey.isEnded(await vms.leases.lastGrant(name))
  if (system && system.digest !== before.image.digest) await beforeNewSystem?.(system)
  const diskBytes = diskMebibytes * MEBIBYTE
  if (diskBytes > 0) await prepareGrowth(vms, before, diskBytes, options)
  const { active } = await vms.leases.view(name)
  // One write records the whole change, so that the hosts can finish it if this daemon fails.
  const change = (now: VmDefinition): VmDefinition | undefined => {
    if (now.id !== before.id)
      throw new ConflictError(`${name} has just been replaced by another VM`)
    const next = apply(now)
    if (!isReshaped(now, next) && !isReboot) {
      const isChanged =
        isRetuned(now, next) ||
        now.maxDelayMs !== next.maxDelayMs ||
        now.memoryFloorMebibytes !== next.memoryFloorMebibytes
      return input.ports || system || isChanged ? withVersion(next) : undefined
    }
    const changed = { ...next, shape: (now.shape ?? 0) + 1 }
    return withVersion(
      now.isStopped ? changed : { ...stoppedOn(changed, active), startsAgain: true },
    )
  }
  const after = await vms.definitions.change(name, change, options)
  const { startsAgain = false, shape = 0 } = after
  let ended: VmView | undefined
  if (startsAgain) {
    const isDone = (now = vms.definitions.get(name)): boolean =>
      (now?.shape ?? 0) >= shape && !now?.startsAgain
    // One of its hosts may reboot it first.
    ended = await vms.leases.until(name, (now) => now.active === undefined || isDone(), options)
    await startAgain(vms, name, options)
  }
  const vm = await describeNow(vms, await definitionOf(vms, name))
  const same = isDeepStrictEqual(after, before) && { isUnchanged: true }
  return { vm: active ? withPowerCut(vm, before, ended) : vm, isRestarted: startsAgain, ...same }
}

/** Returns the changed field if the request adds or removes the VM's card on the LAN. */
function lanChangeOf(
  vms: VmManager,
  vm: VmDefinition,
  { lanDevice }: CommandInput<'vm.change'>,
): Pick<VmDefinition, 'lanMac'> | undefined {
  if (lanDevice === undefined || lanDevice === (vm.lanMac !== undefined)) return undefined
  if (vm.network === undefined) throw new UsageError(`${vm.name} was made without a network`)
  return { lanMac: lanDevice ? vms.formats.planLanMac(vm) : undefined }
}

/**
 * Returns the definition with the settings of a request.
 * @throws {UsageError} a setting does not apply to this VM
 */
export function withChanges(
  vm: VmDefinition,
  input: CommandInput<'vm.change'>,
  image: VmDefinition['image'] = vm.image,
): VmDefinition {
  const { ports = vm.ports, memoryMebibytes = vm.memoryMebibytes, cpus = vm.cpus } = input
  const { name, diskMebibytes = 0, diskBus, networkModel, pacing, tuning } = input
  checkPrivate(vm, input.ports ?? [])
  if (diskMebibytes > 0 && diskBytesOf(vm) === 0) throw new UsageError(`${name} has no disk`)
  if (!vm.firmware && (diskBus === 'sata' || networkModel === 'e1000'))
    throw new UsageError(`${name} boots our kernel, which needs virtio`)
  const grown = withLargerDisk(vm, diskMebibytes * MEBIBYTE)
  const unlessEmpty = <T extends object>(all: T) => (Object.keys(all).length > 0 ? all : undefined)
  const isResized = memoryMebibytes !== vm.memoryMebibytes && vm.memoryFloorMebibytes !== undefined
  const memoryFloorMebibytes = input.memoryFloorMebibytes ?? (isResized && memoryMebibytes)
  const changed = {
    ...{ ...grown, ports, memoryMebibytes, cpus, image },
    ...(memoryFloorMebibytes && { memoryFloorMebibytes }),
    ...(grown !== vm && vm.disk && !vm.firmware && !vm.hasSystemDisk && { growsRoot: true }),
    ...(vm.firmware && { ...(diskBus && { diskBus }), ...(networkModel && { networkModel }) }),
    ...(pacing && { pacing: unlessEmpty(pacing) }),
    ...(input.maxDelayMs !== undefined && { maxDelayMs: input.maxDelayMs || undefined }),
    ...(tuning && { tuning: unlessEmpty(tuning) }),
    ...(input.connect && { isIsolated: undefined }),
  }
  return withColdCeiling(changed, false)
}

/** Returns the settings that take effect only at boot. */
function shapeOf(vm: VmDefinition): unknown[] {
  const { memoryMebibytes, cpus, diskBus = 'virtio', networkModel = 'virtio', pacing } = vm
  const { selection: _, isDedicated: __, ...tuning } = vm.tuning ?? {}
  const devices = [memoryMebibytes, cpus, diskBytesOf(vm), diskBus, networkModel, vm.lanMac]
  return [...devices, vm.hardware?.deviceVersion, vm.image.digest, vm.isIsolated, pacing, tuning]
}

/** A running guest can lose its ceiling, since it then only gets all of its memory. */
const isReshaped = (before: VmDefinition, vm: VmDefinition): boolean =>
  !isDeepStrictEqual(shapeOf(before), shapeOf(vm)) ||
  (vm.hasColdCeiling === true && !before.hasColdCeiling)
const isRetuned = (before: VmDefinition, vm: VmDefinition): boolean =>
  !isDeepStrictEqual(before.tuning, vm.tuning)

/** Rejects if the VM cannot be changed in this way now. It changes nothing. */
export async function checkChange(
  vms: VmManager,
  before: VmDefinition,
  vm: VmDefinition,
): Promise<void> {
  checkSurvival({ ...vm, image: vm.name, systemDisk: vm.hasSystemDisk })
  // Earlier releases follow only the changes of appliances, and the connection of a clone.
  const isFollowed =
    (isAppliance(before) && vm.growsRoot === before.growsRoot) ||
    (vm.ports === before.ports && !isReshaped(before, { ...vm, isIsolated: before.isIsolated }))
  if (before.version < 10 && (!isFollowed || isRetuned(before, vm))) checkReleases(vms, vm)
  if (isReshaped(withLargerDisk(before, diskBytesOf(vm)), vm)) await checkHosts(vms, before, vm)
  else await checkRoom(vms, before, vm)
}

/** @throws {NotReadyError} a node might ignore the change, or take the changed VM for deleted */
function checkReleases({ placement }: VmManager, vm: VmDefinition): void {
  const { name } = vm
  const unknown = placement.unknownToRead(vm, 10).join(', ')
  if (unknown !== '') {
    throw new NotReadyError(
      `${name} cannot be changed while ${unknown} is unreachable or runs an older release`,
      { fix: 'start or update mycelium there' },
    )
  }
  if (vm.hardware === undefined) {
    throw new NotReadyError(`${name} was booted by the first release, and cannot be changed`, {
      fix: `reboot it once: mycelium vm stop ${name}, then mycelium vm start ${name}`,
    })
  }
  placement.checkReaders(vm)
}

/**
 * Grows the VM's volume, or checks that its hosts can grow their copies of its disk. The VM keeps
 * running, so a refusal costs no downtime.
 */
export async function prepareGrowth(
  vms: VmManager,
  vm: VmDefinition,
  bytes: number,
  options: AbortOptions,
): Promise<void> {
  const nowBytes = diskBytesOf(vm)
  if (bytes < nowBytes)
    throw new UsageError(`the disk of ${vm.name} has ${nowBytes / MEBIBYTE} MiB, and can only grow`)
  if (bytes === nowBytes) return
  if (vm.namespace !== undefined && vm.volume) {
    // A volume cannot shrink again, so the quota is taken first.
    const reserve = (now: VmDefinition): VmDefinition => ({
      ...now,
      reservedDiskBytes: Math.max(bytes, now.reservedDiskBytes ?? 0),
    })
    await vms.definitions.change(vm.name, reserve, options)
  }
  if (vm.volume) return await vms.volumes.grow(vm, bytes, options)
  const outdated = vms.placement.unableToGrow(vm).join(', ')
  if (outdated === '') return
  throw new NotReadyError(`the disk of ${vm.name} cannot grow on ${outdated}`, {
    fix: 'update mycelium there',
  })
}

/**
 * Checks, before the VM is stopped, that all its hosts can run the changed VM. They have its disk,
 * so they must stay.
 */
export async function checkHosts(
  vms: VmManager,
  before: VmDefinition,
  vm: VmDefinition,
): Promise<void> {
  if (!vm.disk && !vm.volume && !before.isStopped) {
    throw new UsageError(
      `${vm.name} has no disk, so a boot loses its data. First run: mycelium vm stop ${vm.name}`,
    )
  }
  for (const { node, unfit } of await hostsOf(vms, vm)) {
    if (unfit !== undefined) throw new NotReadyError(`${vm.name} cannot run on ${node}: ${unfit}`)
  }
  await checkRoom(vms, before, vm)
}

async function hostsOf({ placement }: VmManager, vm: VmDefinition): Promise<readonly KnownHost[]> {
  return (await placement.candidates(vm)).filter(({ node }) => vm.hosts.includes(node))
}

/** Checks that its hosts have the memory that the changed VM reserves. */
async function checkRoom(vms: VmManager, before: VmDefinition, vm: VmDefinition): Promise<void> {
  if (memoryFor(vm, 'active') <= memoryFor(before, 'active')) return
  const candidates = await hostsOf(vms, vm)
  const { active = vm.hosts[0] } = await vms.leases.view(vm.name)
  if (candidates.every((one) => hasRoom(one, vm, one.node === active ? 'active' : 'backup'))) return
  throw new NotReadyError(describeLack({ ...vm, candidates }), { fix: 'choose a smaller --memory' })
}

/** Waits for the services of a project whose guest a change has rebooted, if it was asked to. */
export async function withProject(
  { call }: Pick<NodeContext, 'call'>,
  { name, awaitsProject }: CommandInput<'vm.change'>,
  changed: CommandResult<'vm.change'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.change'>> {
  if (!awaitsProject || !changed.isRestarted) return changed
  const { projects } = (await call('project.list', { name, awaitsBoot: true }, options)) as {
    readonly projects: readonly NonNullable<CommandResult<'vm.change'>['project']>[]
  }
  const [project] = projects
  return { ...changed, ...(project && { project: { state: project.state, urls: project.urls } }) }
}
