import { codeOf } from '@mycelium/component'
import { describeRules } from '@mycelium/component/core'
import { isConverted, isGrown } from '../../core/plan/disk-changes.ts'
import type { Call } from '../call.ts'
import type { Input } from '../commands.ts'
import type { Context } from '../context.ts'
import { endFollowing } from './following.ts'
import { findGuest, isReplugged, isRetargeted, newVmOf } from '../guest/vm.ts'
import type { Survey } from '../plan/plan.ts'

/** Creates the project's guest, or brings it to the planned settings and starts it. */
export async function prepareGuest(
  context: Context,
  { record, vm, settings }: Survey,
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
  const change = {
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
    await context.call('vm.change', change, call)
  } else if (memoryMebibytes !== vm.memoryMebibytes || cpus !== vm.cpus || isGrown(vm, settings)) {
    call.onProgress(`restarting the guest of ${name} in its new size`)
    await context.call('vm.change', change, call)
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
