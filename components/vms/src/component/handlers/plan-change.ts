/** Handles `vm.plan` for a VM that exists. */
import { ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { type Advised, advisedOf } from '@mycelium/interface/errors'
import { lackFields } from '../../core/placement/plan-lacks.ts'
import { memoryFor } from '../../core/memory/vm-memory.ts'
import type { CommandInput, CommandResult } from '../commands.ts'
import type { VmDefinition } from '../definition.ts'
import type { VmManager } from '../vm-manager.ts'
import { changeInputOf, withoutUnmet } from '../manifest-changes.ts'
import { whyCrowded } from '../placement/host-warnings.ts'
import { checkChange, withChanges } from './change.ts'
import { unmetOfExisting } from './fit.ts'
import { describeNow } from '../describe/describe-now.ts'

/** Returns a handler that adds refusals to the list, and throws other errors. */
export function noteIn(lacks: Advised[]): (error: unknown) => undefined {
  return (error) => {
    const isRefusal = [NotReadyError, UsageError, ConflictError].some((one) => error instanceof one)
    if (!isRefusal) throw error
    lacks.push(advisedOf(error))
  }
}

/** Plans the change that gives a VM the settings of a manifest. */
export async function planChange(
  vms: VmManager,
  asked: CommandInput<'vm.plan'>,
  vm: VmDefinition,
  options: AbortOptions,
): Promise<CommandResult<'vm.plan'>> {
  const unmet = await unmetOfExisting(vms, asked, vm)
  const now = await describeNow(vms, vm)
  const input = changeInputOf(now, withoutUnmet(asked, unmet))
  const changed = withChanges(vm, { ...input, memoryFloorMebibytes: asked.memoryFloorMebibytes })
  const lacks: Advised[] = []
  await checkChange(vms, vm, changed).catch(noteIn(lacks))
  const plan = { hosts: vm.hosts, ...lackFields(lacks), unmet }
  if (lacks.length > 0 || memoryFor(changed, 'active') <= memoryFor(vm, 'active')) return plan
  const hosts = [...new Set([...vm.hosts.filter((node) => node === now.node), ...vm.hosts])]
  const crowded = whyCrowded({ ...changed, hosts }, await vms.nodes.findHosts(changed, options))
  return { ...plan, ...(crowded.length > 0 && { crowded, warnings: crowded }) }
}
