/** Handles `vm.change`, which changes a VM's settings and keeps its disk. */
import { ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { CommandInput, CommandResult } from '../commands.ts'
import { diskBytesOf, withLargerDisk } from '../../core/disk-growth.ts'
import { describeLack, hasRoom } from '../../core/plan-vm-hosts.ts'
import { memoryFor } from '../../core/vm-memory.ts'
import { checkPrivate, isAppliance, type VmDefinition, withVersion } from '../definition.ts'
import { definitionOf, describeNow, startAgain, stoppedOn } from './lifecycle.ts'
import type { VmManager } from '../vm-manager.ts'

/** The settings that take effect only at boot. */
type Shape = Pick<VmDefinition, 'memoryMebibytes' | 'cpus' | 'image' | 'isIsolated'>

const MEBIBYTE = 2 ** 20

interface ChangeOptions extends AbortOptions {
  /** Runs before the VM is stopped for another system. */
  readonly beforeNewSystem?: (image: Shape['image']) => Promise<void>
}

export async function vmChange(
  vms: VmManager,
  input: CommandInput<'vm.change'>,
  { beforeNewSystem, ...options }: ChangeOptions,
): Promise<CommandResult<'vm.change'>> {
  const { name, ports, memoryMebibytes, cpus, diskMebibytes = 0, renewSystem, connect } = input
  const before = await definitionOf(vms, name)
  // Other VMs may be on hosts of an older release, which would ignore the change.
  if (!isAppliance(before) && !connect)
    throw new UsageError(`${name} cannot be changed: make another VM`)
  checkPrivate(before, ports ?? [])
  if ((renewSystem || diskMebibytes) && !before.hasSystemDisk)
    throw new UsageError(`${name} has no system disk`)
  const system = renewSystem
    ? await vms.images.findSystem(before.image.name, { ...options, renew: true })
    : undefined
  const wish: Partial<Shape> = {
    ...(memoryMebibytes && { memoryMebibytes }),
    ...(cpus && { cpus }),
    ...(system && { image: system.ref }),
    ...(connect && { isIsolated: undefined }),
  }
  if (isReshaped(before, wish)) await checkHosts(vms, before, { ...before, ...wish })
  if (system && system.ref.digest !== before.image.digest) await beforeNewSystem?.(system.ref)
  const diskBytes = diskMebibytes * MEBIBYTE
  if (diskBytes > 0) await prepareGrowth(vms, before, diskBytes, options)
  const { active } = await vms.leases.view(name)
  // One write records the whole change, so that the hosts can finish it if this daemon fails.
  const change = (now: VmDefinition): VmDefinition | undefined => {
    if (now.id !== before.id)
      throw new ConflictError(`${name} has just been replaced by another VM`)
    const grown = withLargerDisk(now, diskBytes)
    if (grown === now && !isReshaped(now, wish)) return ports && { ...now, ports }
    const changed = { ...grown, ...wish, ports: ports ?? now.ports, shape: (now.shape ?? 0) + 1 }
    return withVersion(
      now.isStopped ? changed : { ...stoppedOn(changed, active), startsAgain: true },
    )
  }
  const { startsAgain = false, shape = 0 } = await vms.definitions.change(name, change, options)
  if (startsAgain) {
    const isDone = (now = vms.definitions.get(name)): boolean =>
      (now?.shape ?? 0) >= shape && !now?.startsAgain
    // One of its hosts may reboot it first.
    await vms.leases.until(name, (now) => now.active === undefined || isDone(), options)
    await startAgain(vms, name, options)
  }
  return { vm: await describeNow(vms, await definitionOf(vms, name)), isRestarted: startsAgain }
}

function isReshaped(vm: Shape, wish: Partial<Shape>): boolean {
  const { memoryMebibytes, cpus, image, isIsolated } = { ...vm, ...wish }
  if (isIsolated !== vm.isIsolated) return true
  return (
    memoryMebibytes !== vm.memoryMebibytes || cpus !== vm.cpus || image.digest !== vm.image.digest
  )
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
  if (!vm.disk && !vm.volume)
    throw new UsageError(`${vm.name} has no disk to keep: make another VM`)
  const candidates = (await vms.placement.candidates(vm)).filter(({ node }) =>
    vm.hosts.includes(node),
  )
  for (const { node, unfit } of candidates) {
    if (unfit !== undefined) throw new NotReadyError(`${vm.name} cannot run on ${node}: ${unfit}`)
  }
  if (memoryFor(vm, 'active') <= memoryFor(before, 'active')) return
  const { active = vm.hosts[0] } = await vms.leases.view(vm.name)
  if (candidates.every((one) => hasRoom(one, vm, one.node === active ? 'active' : 'backup'))) return
  throw new NotReadyError(describeLack({ ...vm, candidates }), { fix: 'choose a smaller --memory' })
}
