import type { InputOf, ResultOf } from '@mycelium/component'
import { SLOT_MS } from '../../core/costs/cost-history.ts'
import { definitionOf } from './lifecycle.ts'
import type { VmManager } from '../vm-manager.ts'
import type { COST_COMMANDS } from '../costs/commands.ts'
import type { CostRecorder } from '../costs/recorder.ts'

type Command = (typeof COST_COMMANDS)['vm.costs']

export async function vmCosts(
  vms: VmManager,
  costs: CostRecorder,
  { name }: InputOf<Command>,
): Promise<ResultOf<Command>> {
  const { at, slots, cost } = await costs.ask(await definitionOf(vms, name), false)
  return { at, slotMs: SLOT_MS, slots, cost }
}
