/** The handlers of the commands that only read. */
import type { InputOf, ResultOf } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { CommandInput, CommandResult } from '../commands.ts'
import type { CostRecorder } from '../costs/recorder.ts'
import { describeUsage } from '../describe/describe-usage.ts'
import type { VmManager } from '../vm-manager.ts'
import { definitionOf } from '../store.ts'
import { describeNow } from '../describe/describe-now.ts'
import { SLOT_MS } from '../../core/costs/cost-history.ts'
import type { COST_COMMANDS } from '../costs/commands.ts'

/** The most console lines that `vm.show` returns. */
const SHOWN_LINES_MAX = 20

type CostsCommand = (typeof COST_COMMANDS)['vm.costs']

export async function vmList(vms: VmManager): Promise<CommandResult<'vm.list'>> {
  const all = vms.definitions.all.map(async (definition) => await describeNow(vms, definition))
  return { vms: await Promise.all(all) }
}

export async function vmShow(
  vms: VmManager,
  costs: CostRecorder,
  { name, withUsage }: CommandInput<'vm.show'>,
): Promise<CommandResult<'vm.show'>> {
  const definition = await definitionOf(vms, name)
  const host = vms.hosts.get(name)
  const { state, pid, qemuPid, vcpuThreads = [], takeover } = host ?? {}
  const vm = await describeNow(vms, definition)
  // The last words of a standby that is being filled are about an earlier connection.
  const isFilled = state?.role === 'backup' && vm.message.includes('copying to')
  const usage =
    withUsage && (await describeUsage(vms, costs, definition, vm.node as NodeId | undefined))
  return {
    vm: { ...vm, ...usage },
    ...(state && {
      here: {
        ...state,
        ...(isFilled && { text: 'waits' }),
        ...(pid && { pid }),
        ...(qemuPid && { qemuPid, vcpuThreads: [...vcpuThreads] }),
      },
    }),
    ...(takeover && { takeover }),
    ...trafficOf(vms, name),
    output: host?.console.read().lines.slice(-SHOWN_LINES_MAX) ?? [],
  }
}

function trafficOf(vms: VmManager, name: string): Pick<CommandResult<'vm.show'>, 'traffic'> {
  const stats = vms.gateway?.stats(name)
  if (stats === undefined) return {}
  const { passed, undone, overflowed, contradictions: secondCopies } = stats
  return { traffic: { packetsReleased: passed, packetsDropped: undone + overflowed, secondCopies } }
}

export async function vmConsole(
  vms: VmManager,
  { name, after, waitSeconds }: CommandInput<'vm.console'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.console'>> {
  await definitionOf(vms, name)
  const waitMs = waitSeconds * 1_000
  const part = await vms.supervisor.consoles.read({ vm: name, after, waitMs }, options)
  return { ...part, lines: [...part.lines] }
}

export async function vmCosts(
  vms: VmManager,
  costs: CostRecorder,
  { name }: InputOf<CostsCommand>,
): Promise<ResultOf<CostsCommand>> {
  const { at, slots, cost } = await costs.ask(await definitionOf(vms, name), false)
  return { at, slotMs: SLOT_MS, slots, cost }
}
