/** Puts the memory that guests use beside the memory that is reserved for them. */
import type { MachineUsage } from '@mycelium/component/core'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { memoryUseOf, withLoad } from '../../core/machine-load.ts'
import { roomOn } from '../../core/plan-vm-hosts.ts'
import { isElastic, memoryReserved } from '../../core/vm-memory.ts'
import type { CommandResult } from '../commands.ts'
import type { VmManager } from '../manager/vm-manager.ts'
import type { VmDefinition } from '../definition.ts'

type Vm = CommandResult<'vm.show'>['vm']

/** Asks the hosts of a VM what it uses there. A stopped VM has nothing to show. */
export async function describeHostMemory(
  {
    loads,
    placement,
  }: Pick<VmManager, 'loads'> & { readonly placement: Pick<VmManager['placement'], 'withNeed'> },
  vm: VmDefinition,
  active: NodeId | undefined,
): Promise<Pick<Vm, 'hostMemory'>> {
  const hosted = { ...placement.withNeed(vm), active }
  const reserving = vm.hosts
    .toSorted((one, other) => Number(other === active) - Number(one === active))
    .map((node) => ({ node, reservedMebibytes: memoryReserved(node, hosted) }))
    .filter(({ reservedMebibytes }) => reservedMebibytes > 0)
  if (reserving.length === 0) return {}
  const reports = await loads.ask(vm.hosts)
  const hosts = reserving.map((host) => {
    const guest = reports.get(host.node)?.guests.find(({ name }) => name === vm.name)
    return { ...host, usedMebibytes: guest?.usedMebibytes }
  })
  const clauses = hosts.map(({ node, reservedMebibytes, usedMebibytes }) => {
    const used = usedMebibytes === undefined ? '' : `${usedMebibytes} MiB used, `
    return `${used}${reservedMebibytes} MiB reserved on ${node}`
  })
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
