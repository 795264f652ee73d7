/** Stops, starts and deletes VMs. */
import { ConflictError, NotReadyError } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { CommandInput, CommandResult } from '../commands.ts'
import { undone } from '../../core/disks/conversion.ts'
import { reservesMemory } from '../../core/memory/vm-memory.ts'
import { checkScratchHost } from '../volume/scratch-host.ts'
import { type VmDefinition, withVersion } from '../definition.ts'
import { fixOfLost, withPowerCut } from '../describe/describe-vm.ts'
import { describeLoss, fixOfLostDisk, isDiskLost } from '../disks/describe-files.ts'
import { planBoot } from './plan-boot.ts'
import { stateOf, type VmView } from '../leases/vm-view.ts'
import type { WriteOffInit } from '../leases/vm-leases.ts'
import { checkRoomToBoot } from '../placement/room-to-boot.ts'
import { definitionOf } from '../store.ts'
import { describeNow } from '../describe/describe-now.ts'
import type { VmManager } from '../vm-manager.ts'
import { checkStopped } from '../volume/vm-volumes.ts'

export async function vmStop(
  vms: VmManager,
  { name, force = false }: CommandInput<'vm.stop'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.stop'>> {
  const before = await definitionOf(vms, name)
  // This refuses before anything has changed, if no host answers.
  if (!force) await vms.survey.isEnded(await vms.leases.lastGrant(name))
  const { active } = await vms.leases.view(name)
  const definition = await vms.definitions.change(
    name,
    (now) => {
      const stopped = stoppedOn(undone(now), active)
      if (force && now.firmware) return { ...stopped, isStopForced: true }
      return now.isStopped && !now.startsAgain && !now.conversion ? undefined : stopped
    },
    options,
  )
  if (definition.disk === undefined) await writeOff(vms, definition, force)
  if (definition.disk ?? definition.volume) {
    await vms.leases.until(name, ({ active }) => active === undefined, options)
  }
  if (definition.disk) await writeOff(vms, definition, force)
  const ended = await vms.leases.view(name)
  const vm = await describeNow(vms, definition, ended)
  if (!active && !reservesMemory(before)) return { vm, isUnchanged: true }
  return { vm: active && !force ? withPowerCut(vm, definition, ended) : vm }
}

/** Makes sure that no host resumes a stopped VM. Unless forced, one of its hosts must agree. */
export async function writeOff(
  { leases, survey }: VmManager,
  { name, disk }: VmDefinition,
  force = false,
): Promise<void> {
  const untilEnded: WriteOffInit['untilEnded'] = (view, signal) => survey.untilEnded(view, signal)
  await leases.writeOff(name, { hasDisk: disk !== undefined, ...(!force && { untilEnded }) })
}

/**
 * Returns the definition of the stopped VM. With a scratch disk, the active host is moved first, so
 * that the VM boots there again.
 */
export function stoppedOn(vm: VmDefinition, active: NodeId | undefined): VmDefinition {
  const isFirst = (node: NodeId): number => Number(vm.survive === 'restart' && node === active)
  const hosts = vm.hosts.toSorted((one, other) => isFirst(other) - isFirst(one))
  return { ...vm, hosts, isStopped: true, startsAgain: undefined }
}

/**
 * Boots a VM that was stopped for a change, if its guest has ended and no other node has booted it.
 */
export async function startAgain(
  vms: VmManager,
  name: string,
  options: AbortOptions,
): Promise<void> {
  const { active } = await vms.leases.view(name)
  const { startsAgain, rollback, firmware } = await definitionOf(vms, name)
  if (active !== undefined || !startsAgain || rollback) return
  // An expired lease does not show that a system has finished its shutdown.
  if (firmware && !(await vms.survey.isEnded(await vms.leases.lastGrant(name)))) return
  await vmStart(vms, { name }, { ...options, isAgain: true })
}

/** Reads a VM's definition and lease. If its guest is shutting down, it first waits for that. */
async function afterShutdown(
  vms: VmManager,
  name: string,
  options: AbortOptions,
): Promise<{ readonly before: VmDefinition; readonly now: VmView }> {
  for (;;) {
    const before = await definitionOf(vms, name)
    const now = await vms.leases.view(name)
    if (!before.isStopped || now.active === undefined) return { before, now }
    // One of its hosts may boot it again between two reads of the lease.
    const hasEnded = ({ active, view }: VmView): boolean =>
      active === undefined || view.epoch !== now.view.epoch || !vms.definitions.get(name)?.isStopped
    await vms.leases.until(name, hasEnded, options)
  }
}

/** @throws {NotReadyError} the VM's disk is being filled or rolled back */
export function checkBootable({ name, isFilling, rollback }: VmDefinition): void {
  if (rollback) {
    const fix = 'wait, and start its hosts if they are off. A full node then finishes the rollback'
    throw new NotReadyError(`${name} is being rolled back`, { fix })
  }
  if (!isFilling) return
  const fix = 'wait for its clone or restore, or repeat that command if it has ended'
  throw new NotReadyError(`${name} has not got all its data`, { fix })
}

export async function vmStart(
  vms: VmManager,
  { name }: CommandInput<'vm.start'>,
  { isAgain = false, ...options }: AbortOptions & { readonly isAgain?: boolean },
): Promise<CommandResult<'vm.start'>> {
  const { before, now } = await afterShutdown(vms, name, options)
  checkBootable(before)
  await checkScratchHost(vms.placement, before)
  if (stateOf(before, now) === 'lost' && before.survive === undefined) {
    const loss = describeLoss(before, await vms.placement.candidates(before))
    throw new NotReadyError(`no node runs ${name}, and it was not stopped`, {
      fix: loss?.fix ?? fixOfLost(before),
    })
  }
  const candidates = before.isStopped ? await vms.placement.candidates(before) : []
  if (before.isStopped && isDiskLost(before, candidates)) {
    throw new NotReadyError(`no host has a complete copy of the disk of ${name}`, {
      fix: fixOfLostDisk(before, candidates),
    })
  }
  const definition = await orderBoot(vms, { before, now, isAgain }, options)
  const vm = await describeNow(vms, definition, now)
  return before.isStopped ? { vm } : { vm, isUnchanged: true }
}

/** Chooses the hosts of a stopped VM, and tells them to boot it. */
export async function orderBoot(
  vms: VmManager,
  { before, now, isAgain }: { before: VmDefinition; now: VmView; isAgain: boolean },
  options: AbortOptions,
): Promise<VmDefinition> {
  const { name } = before
  await vms.volumes.prepare(before, options)
  const planned = await planBoot(vms, before)
  const admit = async (vm: VmDefinition, all: readonly VmDefinition[]): Promise<VmDefinition> => {
    const hosts = checkRoomToBoot(vm, await vms.nodes.findHosts(before, { ...options, all }))
    return { ...vm, hosts }
  }
  const definition = await vms.definitions.change(
    name,
    (latest) => {
      if (!latest.isStopped || (isAgain && !latest.startsAgain)) return undefined
      checkBootable(latest)
      if (latest.volume && latest.volume.stage !== 'written') {
        throw new ConflictError(`${name} has no whole disk any more: mycelium vm delete ${name}`)
      }
      const bootEpoch = String(now.view.epoch)
      const isNew = latest.isNew && latest.bootEpoch === bootEpoch
      const started = { ...undone(latest), ...planned, isStopped: false, startsAgain: undefined }
      return withVersion({ ...started, isNew, bootEpoch, isStopForced: undefined })
    },
    reservesMemory(before) ? options : { ...options, admit },
  )
  await vms.volumes.follow(definition, options)
  return definition
}

export async function vmDelete(
  vms: VmManager,
  { name }: CommandInput<'vm.delete'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.delete'>> {
  const before = await definitionOf(vms, name)
  const check = (now: VmDefinition): void => checkStopped(now, before)
  check(before)
  await vms.volumes.removeUnused(before, options)
  await vms.volumes.remove(before, options)
  await vms.definitions.delete(name, check, options)
  return {}
}
