/** Puts the memory that guests use beside the memory that is reserved for them. */
import type { MachineUsage } from '@mycelium/component/core'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { type Loads, memoryUseOf, withLoad } from '../../core/load/machine-load.ts'
import { roomOn } from '../../core/placement/plan-vm-hosts.ts'
import { isElastic, memoryReserved } from '../../core/memory/vm-memory.ts'
import type { CommandResult } from '../commands.ts'
import type { CostRecorder, CostReport } from '../costs/recorder.ts'
import type { VmManager } from '../vm-manager.ts'
import type { VmDefinition } from '../definition.ts'

type Vm = CommandResult<'vm.show'>['vm']

/** Asks the hosts of a VM what it uses there, and what it has cost. */
export async function describeUsage(
  {
    loads,
    placement,
  }: Pick<VmManager, 'loads'> & { readonly placement: Pick<VmManager['placement'], 'withNeed'> },
  costs: Pick<CostRecorder, 'ask'>,
  vm: VmDefinition,
  active: NodeId | undefined,
): Promise<Pick<Vm, 'hostMemory' | 'cost'>> {
  const [reports, { cost, translatedMebibytes }] = await Promise.all([
    loads.ask(vm.isStopped ? [] : vm.hosts),
    costs.ask(vm, vm.accelerator === 'tcg'),
  ])
  const hosted = { ...placement.withNeed(vm), active }
  return { ...describeHostMemory(hosted, reports, translatedMebibytes), ...(cost && { cost }) }
}

/** A stopped VM reserves nothing, and so has nothing to show. */
function describeHostMemory(
  vm: VmDefinition & { readonly active: NodeId | undefined },
  reports: Loads,
  translated: CostReport['translatedMebibytes'],
): Pick<Vm, 'hostMemory'> {
  const { active } = vm
  const reserving = vm.hosts
    .toSorted((one, other) => Number(other === active) - Number(one === active))
    .map((node) => ({ node, reservedMebibytes: memoryReserved(node, vm) }))
    .filter(({ reservedMebibytes }) => reservedMebibytes > 0)
  if (reserving.length === 0) return {}
  const hosts = reserving.map((host) => {
    const guest = reports.get(host.node)?.guests.find(({ name }) => name === vm.name)
    const usedMebibytes = guest?.usedMebibytes
    // The two are measured at different moments.
    const code = Math.min(usedMebibytes ?? 0, translated.get(host.node) ?? 0)
    return { ...host, usedMebibytes, ...(code > 0 && { translatedMebibytes: code }) }
  })
  const clauses = hosts.map(
    ({ node, reservedMebibytes, usedMebibytes, translatedMebibytes = 0 }) => {
      const code = translatedMebibytes ? ` plus ${translatedMebibytes} MiB of translated code` : ''
      const used =
        usedMebibytes === undefined
          ? ''
          : `${usedMebibytes - translatedMebibytes} MiB used${code}, `
      return `${used}${reservedMebibytes} MiB reserved on ${node}`
    },
  )
  const isAbove = hosts.some((one) => (one.usedMebibytes ?? 0) > one.reservedMebibytes)
  if (isAbove) {
    const what = vm.accelerator === 'tcg' ? 'caches and translated code' : 'caches'
    clauses.push(`${what} are not reserved`)
  }
  const ceiling = isElastic(vm) && { ceilingMebibytes: vm.memoryMebibytes }
  if (ceiling) clauses.push(`it may grow to ${vm.memoryMebibytes} MiB while its hosts have room`)
  return { hostMemory: { hosts, ...ceiling, message: clauses.join('; ') } }
}

/** Returns what all guests reserve and use on each reachable machine that hosts VMs. */
export async function describeMachines(
  vms: Pick<VmManager, 'loads' | 'placement' | 'untilKnown'>,
  options: AbortOptions,
): Promise<MachineUsage[]> {
  await vms.untilKnown(options)
  const [machines, reports] = await Promise.all([vms.placement.reservations(), vms.loads.ask()])
  return machines.map(({ keptMebibytes, ...machine }) => {
    const load = reports.get(machine.node)
    const freeMebibytes = roomOn(withLoad({ ...machine, keptMebibytes }, load))
    if (load === undefined) return { ...machine, freeMebibytes }
    const { usedMilliCores, cores } = load
    const { guests: usedMebibytes, others: othersMebibytes } = memoryUseOf(load)
    return {
      ...{ ...machine, freeMebibytes, usedMebibytes, othersMebibytes },
      cpuPercent: usedMilliCores && Math.round(usedMilliCores / (10 * cores)),
    }
  })
}
