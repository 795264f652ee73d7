import { toDo } from '@mycelium/interface/errors'
import { delayTroubleOf } from '../../core/health/delay-texts.ts'
import type { CommandResult } from '../commands.ts'
import type { VmDefinition } from '../definition.ts'
import { describeVm } from './describe-vm.ts'
import { standbysIn, type VmView } from '../leases/vm-view.ts'
import { describeSystemAge } from '../images/system-age.ts'
import type { VmManager } from '../vm-manager.ts'

/**
 * Collects what the status of a VM depends on, and returns that status.
 * @param now - the state of its lease, if it has been read already
 */
export async function describeNow(
  vms: VmManager,
  definition: VmDefinition,
  now?: VmView,
): Promise<CommandResult<'vm.create'>['vm']> {
  const candidates = await vms.placement.candidates(definition)
  const disk = await vms.volumes.show(definition)
  const view = withoutShutOut(vms, now ?? (await vms.leases.view(definition.name)))
  // A host that is not in sync may be syncing, or may have lost power a moment ago.
  const inSync = [view.active, ...standbysIn(view)]
  const others = view.active ? definition.hosts.filter((node) => !inSync.includes(node)) : []
  const silent = others.length > 0 ? await vms.placement.silentAmong(others) : []
  const reached = candidates.filter(({ node }) => !silent.includes(node))
  const age = describeSystemAge(vms, definition)
  const vm = { ...describeVm(vms, definition, view, reached, disk), ...age }
  const { rules } = definition
  const broken = rules ? vms.placement.brokenRules(definition) : []
  const isProject = definition.belongsTo?.startsWith('project ')
  const troubles = [broken, delayTroubleOf({ ...vm, isProject }) ?? []].flat()
  const warnings = [...(vm.warnings ?? []), ...troubles.map((one) => toDo(one.message, one.fix))]
  return { ...vm, ...(rules && { rules }), ...(warnings.length > 0 && { warnings }) }
}

/** The record of a lease may be older than a revocation, as after a restore of the shared state. */
function withoutShutOut({ nodes }: VmManager, view: VmView): VmView {
  const { record } = view
  if (record === undefined) return view
  const inSync = record.inSync.filter((node) => !nodes.isShutOut(node))
  return { ...view, record: { ...record, inSync } }
}
