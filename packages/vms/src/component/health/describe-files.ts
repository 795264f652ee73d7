/** Turns the hosts' reports on a VM's files into parts of its status. */
import type { NodeId } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import type { VmState } from '../leases/vm-view.ts'
import type { FileReport } from './file-reports.ts'

/** A reachable node that hosts VMs. */
interface ReportingHost {
  readonly node: NodeId
  readonly files?: FileReport
}

type Hosted = Pick<VmDefinition, 'name' | 'hosts' | 'disk'>

/** Whether a host says that it lacks the disk or the image of the VM. */
export function lacksFiles(node: NodeId | undefined, reporting: readonly ReportingHost[]): boolean {
  const { files } = reporting.find((one) => one.node === node) ?? {}
  return files?.disk === 'lacking' || files?.lacksImage === true
}

/** Whether every host of the VM says that it has no complete copy of its disk. */
export function isDiskLost({ hosts }: Hosted, reporting: readonly ReportingHost[]): boolean {
  return hosts.every((host) =>
    reporting.some(({ node, files }) => node === host && files?.disk === 'lacking'),
  )
}

export function fixOfLostDisk({ name }: Pick<VmDefinition, 'name'>): string {
  return (
    `if its directory was only moved or unmounted, run mycelium vm stop ${name} and put it back; ` +
    'otherwise delete the VM or its project, and create it again'
  )
}

/** Returns clauses for a VM's status message, or none if all its hosts have their files. */
export function describeFiles(
  vm: Hosted,
  state: VmState,
  reporting: readonly ReportingHost[],
): readonly string[] {
  if (state !== 'running' && isDiskLost(vm, reporting)) {
    return [`no host has a complete copy of its disk. To do: ${fixOfLostDisk(vm)}`]
  }
  return vm.hosts.flatMap((node) => {
    const host = reporting.find((one) => one.node === node)
    const { disk, lacksImage } = host?.files ?? {}
    // For a running VM, the lease record already shows which hosts are in sync.
    const isUnknown = state === 'stopped' && vm.disk && (!host || disk === 'unchecked')
    return [
      ...(isUnknown ? [`the copy of its disk on ${node} cannot be checked now`] : []),
      ...(disk === 'lacking' ? [`${node} has no complete copy of its disk`] : []),
      ...(lacksImage ? [`${node} lacks its image`] : []),
    ]
  })
}

/** Says how far the active host has filled those of the standbys to which data flows now. */
export function describeCopies(
  active: NodeId | undefined,
  standbys: readonly NodeId[],
  reporting: readonly ReportingHost[],
): ReadonlyMap<NodeId, string> {
  const { copies = {} } = reporting.find(({ node }) => node === active)?.files ?? {}
  const filled = standbys.filter((id) => id in copies && reporting.some(({ node }) => node === id))
  return new Map(filled.map((node) => [node, `copying to ${node}: ${copies[node]} %`]))
}
