/** Readies the guest of a project for a deploy. */
import { codeOf } from '@mycelium/component'
import { describeRules } from '@mycelium/component/core'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { isConverted, isGrown } from '../../core/plan/disk-changes.ts'
import type { ProjectChanges } from '../../engine/apply/apply.ts'
import type { Call } from '../call.ts'
import type { Input } from '../commands.ts'
import { findGuest, isReplugged, isRetargeted, newVmOf } from '../guest/vm.ts'
import type { Plan } from '../plan/plan.ts'
import type { Change } from './change.ts'
import { endFollowing } from './following.ts'

/** Creates the project's guest, or brings it to the planned settings and starts it. */
export async function prepareGuest(
  { context, record }: Change,
  { vm, settings }: Plan,
  { rules = {} }: Input<'project.deploy'>['wishes'],
  call: Call,
): Promise<void> {
  const { name } = record
  if (vm === undefined) {
    call.onProgress(`creating the guest of ${name}; the first on a machine takes a few minutes`)
    call.waitFor(`the system and the disk of ${name} to be ready`)
    const made = await context
      .call('vm.create', newVmOf(record, settings), call)
      .catch(async (error: unknown) => {
        // Another deploy has used up the quota since the plan, so the name is given back.
        const isRefused = record.namespace !== undefined && codeOf(error) === 'ERR_NODE_CONFLICT'
        if (isRefused && !(await findGuest(context, record, call))) {
          await endFollowing(context, record, call)
          await context.records.delete(record, call)
        }
        throw error
      })
    const { systemAgeDays: days = 0 } = made.vm
    // The cached system is renewed after a week, unless Debian's servers are out of reach.
    if (days > 7)
      call.onProgress(`no newer system could be downloaded: this one is ${days} days old`)
    return
  }
  const { memoryMebibytes, cpus, diskMebibytes, survive } = settings
  const standbyCount = settings.backups ?? vm.backups
  call.waitFor(`the hosts of ${name} to change or start its guest`)
  if (describeRules(settings.rules) !== describeRules(vm.rules)) {
    await context.call('vm.rules', { name, rules }, call)
  }
  // A standby that is given up must not block the change.
  if (standbyCount < vm.backups)
    await context.call('vm.protect', { name, backups: standbyCount }, call)
  if (isReplugged(vm, settings)) {
    call.onProgress(
      `restarting the guest of ${name} with${vm.lanMac ? 'out' : ''} a card on the LAN`,
    )
    await context.call('vm.change', { name, lanDevice: settings.lanDevice }, call)
  }
  const target = isRetargeted(vm, settings) && { maxDelayMs: settings.maxDelayMs }
  const wanted = {
    ...target,
    name,
    memoryMebibytes,
    cpus,
    diskMebibytes,
    survive,
    connect: vm.isIsolated,
  }
  if (isConverted(vm, settings) || vm.convertsTo) {
    call.onProgress(`stopping the guest of ${name}, to boot it with --survive ${survive}`)
    call.waitFor(`the hosts of ${name} to copy its data`)
    await context.call('vm.change', wanted, call)
  } else if (memoryMebibytes !== vm.memoryMebibytes || cpus !== vm.cpus || isGrown(vm, settings)) {
    call.onProgress(`restarting the guest of ${name} in its new size`)
    await context.call('vm.change', wanted, call)
  } else if (vm.isIsolated) {
    call.onProgress(`restarting the guest of ${name} with a route out`)
    await context.call('vm.change', { ...target, name, connect: true }, call)
  } else if (target) await context.call('vm.change', { ...target, name }, call)
  const { memoryFloorMebibytes } = settings
  if (memoryFloorMebibytes !== vm.memoryFloorMebibytes)
    await context.call('vm.change', { name, memoryFloorMebibytes }, call)
  if (standbyCount > vm.backups)
    await context.call('vm.protect', { name, backups: standbyCount }, call)
  if (vm.state === 'stopped') await context.call('vm.start', { name }, call)
}

/**
 * Moves the engine's default bridge out of a reserved subnet, which takes a reboot. It comes before
 * the pulls, because the bridge also hides a registry in that subnet.
 */
export async function moveBridge(
  change: Change,
  source: ProjectSource,
  call: Call,
): Promise<ProjectChanges> {
  const { context, name } = change
  const move = await change.withEngine(call, (engine) => engine.prepareBridge(source, call))
  if (move?.to === undefined) return { changes: [], conflicts: move ? [move.line] : [] }
  call.onProgress(move.line)
  call.waitFor(`the guest of ${name} to restart`)
  await context.call('vm.stop', { name }, call)
  await context.call('vm.start', { name }, call)
  return { changes: [move.line], conflicts: [] }
}
