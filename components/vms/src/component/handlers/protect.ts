/** Handles `vm.protect` and `vm.rules`, which set how many hosts a VM has, and which. */
import { NotReadyError, UsageError } from '@mycelium/component'
import { changeRules } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import type { CommandInput, CommandResult } from '../commands.ts'
import { type VmDefinition, withVersion } from '../definition.ts'
import type { VmManager } from '../vm-manager.ts'
import { definitionOf } from '../store.ts'
import { describeNow } from '../describe/describe-now.ts'

export async function vmProtect(
  vms: VmManager,
  { name, backups: standbyCount }: CommandInput<'vm.protect'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.protect'>> {
  const before = await definitionOf(vms, name)
  checkHolding(before.unprotected, standbyCount)
  await setReplicas(vms, before, standbyCount, options)
  const hosts = await vms.placement.plan({ ...before, backups: standbyCount })
  const change = (now: VmDefinition): VmDefinition => ({
    ...now,
    backups: standbyCount,
    hosts: [...hosts],
  })
  const definition = await vms.definitions.change(name, change, options)
  await vms.volumes.follow(definition, options)
  return { vm: await describeNow(vms, definition) }
}

/** Sets the replicas of the VM's volume. More of them use quota, which is therefore taken first. */
async function setReplicas(
  { definitions, volumes }: VmManager,
  vm: VmDefinition,
  standbyCount: number,
  options: AbortOptions,
): Promise<void> {
  const reserves = vm.namespace !== undefined && standbyCount > vm.backups
  if (reserves)
    await definitions.change(vm.name, (now) => ({ ...now, backups: standbyCount }), options)
  try {
    await volumes.protect({ ...vm, backups: standbyCount }, options)
  } catch (error) {
    // After an abort, the volume may have changed nevertheless, so the quota stays taken.
    if (reserves && !options.signal?.aborted)
      await definitions.change(vm.name, (now) => ({ ...now, backups: vm.backups }))
    throw error
  }
}

/** Refuses `hold` without standbys, because the VM's output would never be released. */
export function checkHolding(unprotected: VmDefinition['unprotected'], standbyCount: number): void {
  if (unprotected === 'continue' || standbyCount > 0) return
  throw new UsageError('--unprotected hold needs a standby, or the output is never released')
}

/** Changes where a VM may be placed. It moves nothing. */
export async function vmRules(
  vms: VmManager,
  { name, rules: change }: CommandInput<'vm.rules'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.rules'>> {
  await definitionOf(vms, name)
  const changed = (now: VmDefinition): VmDefinition => {
    const next = withVersion({
      ...now,
      rules: changeRules(now.rules, change, vms.placement.members),
    })
    if (next.rules?.require && next.hardware === undefined) {
      throw new NotReadyError(`${name} was booted by the first release, and takes no --require`, {
        fix: `reboot it once: mycelium vm stop ${name}, then mycelium vm start ${name}`,
      })
    }
    vms.placement.checkReaders(next)
    return next
  }
  const definition = await vms.definitions.change(name, changed, options)
  await vms.volumes.follow(definition, options)
  return { vm: await describeNow(vms, definition) }
}
