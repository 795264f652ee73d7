/** Warnings about hosts that run a VM more slowly than its owner expects. */
import type { NodeId } from '@mycelium/interface'
import type { GuestSize } from './core/vm-memory.ts'
import type { VmDefinition } from './definition.ts'
import { type KnownHost, planPlatform } from './fit-hosts.ts'

/** A VM that exists or is planned. */
type PlacedVm = Pick<VmDefinition, 'accelerator' | 'keepsAccelerator' | 'hosts' | 'cpus'> &
  GuestSize

const EMULATED = 'the guest is emulated, which is much slower'

/** The field `warnings` of a VM or a plan. It is absent if there are none. */
export function hostWarnings(vm: PlacedVm, known: readonly KnownHost[]): { warnings?: string[] } {
  const hosts = vm.hosts.flatMap((node) => known.find((one) => one.node === node) ?? [])
  const warnings = vm.accelerator === 'tcg' && !vm.keepsAccelerator ? whyEmulated(vm, hosts) : []
  return warnings.length > 0 ? { warnings } : {}
}

function whyEmulated(vm: PlacedVm, hosts: readonly KnownHost[]): string[] {
  const lacking = hosts.filter(({ abilities }) => abilities && !abilities.kvm)
  if (lacking.length === 0) return whyKvmIsNotShared(vm, hosts)
  const nodesByCause = new Map<string, string[]>()
  for (const { node, abilities } of lacking) {
    const { reason, fix } = abilities?.emulation ?? {
      reason: 'no KVM',
      fix: 'run mycelium doctor there',
    }
    const cause = `${reason}. To do: ${fix}`
    nodesByCause.set(cause, [...(nodesByCause.get(cause) ?? []), node])
  }
  return [...nodesByCause].map(([cause, nodes]) => `${EMULATED}. On ${nodes.join(', ')}: ${cause}`)
}

function whyKvmIsNotShared(vm: PlacedVm, hosts: readonly KnownHost[]): string[] {
  const architecture = hosts[0]?.abilities?.architecture
  if (architecture === undefined) return []
  const wishes = { architecture, accelerator: 'kvm', cpus: vm.cpus, namesGic: true } as const
  const plan = planPlatform(hosts, wishes, {
    ...vm,
    backups: hosts.length,
    lost: new Set<NodeId>(),
  })
  return (plan?.candidates ?? []).flatMap(({ node, unfit: why }) => {
    if (why === undefined) return []
    return (
      `${EMULATED}. With KVM ${node} could not take it over: ${why}. ` +
      'To do: add a node like the others, or create the VM with fewer --backups'
    )
  })
}
