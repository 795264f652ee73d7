/** Turns the hosts' reports on a VM's files into parts of its status. */
import type { NodeId, UnixMs } from '@mycelium/interface'
import { advise, type Advised } from '@mycelium/interface/errors'
import type { VmDefinition } from '../definition.ts'
import type { VmState } from '../leases/vm-view.ts'
import type { FileReport } from '../offer/file-reports.ts'

/** A reachable node that hosts VMs. */
interface ReportingHost {
  readonly node: NodeId
  readonly files?: FileReport
}

type Hosted = Pick<VmDefinition, 'name' | 'hosts' | 'disk' | 'setAsideFolderIds'>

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

/** Whether some host of the VM is reachable, and each that is says that it cannot boot it. */
export function isDiskOutOfReach({ hosts }: Hosted, reporting: readonly ReportingHost[]): boolean {
  const reached = reporting.filter(({ node }) => hosts.includes(node))
  return reached.length > 0 && reached.every(({ files }) => files?.disk === 'lacking')
}

export function fixOfLostDisk(vm: Hosted, reporting: readonly ReportingHost[] = []): string {
  return (
    `if its directory was only moved or unmounted, run mycelium vm stop ${vm.name} and put it ` +
    `back; otherwise ${lastResortOf(vm, reporting)}`
  )
}

/** Explains why no reachable host can boot a VM. Returns undefined if one may be able to. */
export function describeLoss(
  vm: Hosted,
  reporting: readonly ReportingHost[],
): { readonly problem: string; readonly fix: string } | undefined {
  if (!isDiskOutOfReach(vm, reporting)) return undefined
  const away = vm.hosts.filter((host) => !reporting.some(({ node }) => node === host)).join(' or ')
  if (away === '')
    return { problem: 'no host has a complete copy of its disk', fix: fixOfLostDisk(vm, reporting) }
  return {
    problem: `only ${away} can have all data of its disk`,
    fix: `start ${away}; if that data is gone for good, ${lastResortOf(vm, reporting)}`,
  }
}

function lastResortOf(vm: Hosted, reporting: readonly ReportingHost[]): string {
  const command = `mycelium vm accept-loss ${vm.name}`
  const copies = reporting.flatMap(({ node, files: { olderCopyAt: at } = {} }) =>
    at === undefined ? [] : `on ${node}, last written ${utcMinuteOf(at)}`,
  )
  if (copies.length > 0) return `boot from the older copy ${copies.join(', or ')}: ${command}`
  const anew = 'delete the VM or its project, and create it again'
  // An interrupted `accept-loss` leaves only copies that were set aside.
  if (vm.setAsideFolderIds) return `boot from a copy that was set aside (${command}), or ${anew}`
  return anew
}

function utcMinuteOf(at: UnixMs): string {
  return `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/** Returns clauses for a VM's status message, or none if all its hosts have their files. */
export function describeFiles(
  vm: Hosted,
  state: VmState,
  reporting: readonly ReportingHost[],
): readonly (string | Advised)[] {
  if (state !== 'running' && isDiskLost(vm, reporting)) {
    return [advise('no host has a complete copy of its disk', fixOfLostDisk(vm, reporting))]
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
