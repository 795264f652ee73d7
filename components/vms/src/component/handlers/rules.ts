/** Handles `vm.rules`, which changes where a VM may be placed. It moves nothing. */
import { NotReadyError } from '@mycelium/component'
import { changeRules } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import type { CommandInput, CommandResult } from '../commands.ts'
import { type VmDefinition, withVersion } from '../definition.ts'
import type { VmManager } from '../vm-manager.ts'
import { definitionOf, describeNow } from './lifecycle.ts'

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
