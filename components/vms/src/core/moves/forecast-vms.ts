/** Computes what becomes of the VMs when machines fail, with the planner that repairs them. */
import type { Shortfall } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import {
  guestFirst,
  type HostCandidate,
  mayJoin,
  planVmHosts,
  whyNotNew,
} from '../placement/plan-vm-hosts.ts'
import { type SurveyedVm, VmLayout } from '../placement/vm-layout.ts'
import { isElastic, memoryFor } from '../memory/vm-memory.ts'

export interface ForecastVm extends SurveyedVm {
  /** True if its hosts have copies of its disk, which are replaced even while it is stopped. */
  readonly hasDisk: boolean
  /** True if it sends nothing while it has no standby. */
  readonly holdsOutput: boolean
  /** Its reachable gateways. */
  readonly gateways: readonly NodeId[]
  /** True if its hosts become gateways by themselves. */
  readonly opensGateways: boolean
  /** True if it is the guest of a project, as which users know it. */
  readonly isProject?: boolean | undefined
}

export interface Failure {
  readonly gone: ReadonlySet<NodeId>
  /** The nodes that may change the hosts of a VM. */
  readonly authorities: readonly NodeId[]
}

/** Lets the standbys take over, then replaces the lost hosts in the order of the VMs. */
export function forecastVms(vms: readonly ForecastVm[], failure: Failure): Shortfall[] {
  const { gone } = failure
  const layout = new VmLayout(vms)
  const shortfalls = vms.flatMap((vm) => lostGateways(vm, gone))
  const survivors: ForecastVm[] = []
  for (const vm of vms.filter(({ hosts }) => hosts.some((node) => gone.has(node)))) {
    const { active, standbys, hosts, hasDisk } = vm
    if (active === undefined) {
      if (!hasDisk) continue
      if (hosts.some((node) => remains(vm, node, gone))) survivors.push(vm)
      else shortfalls.push(stopped(`${nounOf(vm)} cannot start: no other machine has its disk`))
      continue
    }
    const next = [active, ...standbys].find((node) => !gone.has(node))
    if (next === undefined) {
      shortfalls.push(stopped(`${nounOf(vm)} stops: it has no standby in sync elsewhere`))
      continue
    }
    layout.set({ ...vm, active: next })
    survivors.push({ ...vm, active: next })
    if (next !== active) shortfalls.push(...tightTakeover(vm, next, layout.candidatesOf(vm)))
  }
  return [...shortfalls, ...survivors.flatMap((vm) => replaceHosts(vm, layout, failure))]
}

const nounOf = ({ name, isProject, isStopped }: ForecastVm): string =>
  `the ${isStopped ? 'stopped ' : ''}${isProject ? 'project' : 'VM'} ${name}`
const stopped = (message: string): Shortfall => ({ severity: 'stopped', message })

function remains({ candidates }: ForecastVm, node: NodeId, gone: Failure['gone']): boolean {
  return !gone.has(node) && candidates.some((one) => one.node === node)
}

function lostGateways(vm: ForecastVm, gone: Failure['gone']): Shortfall[] {
  const { active, gateways, opensGateways } = vm
  if (active === undefined || opensGateways || gateways.length === 0) return []
  const isCutOff = gateways.every((node) => gone.has(node))
  return isCutOff ? [stopped(`${nounOf(vm)} has no gateway, so no client reaches it`)] : []
}

function lacking(message: string, mebibytes: number): Pick<Shortfall, 'message' | 'missing'> {
  return {
    message: `${message}: ${mebibytes} MiB of memory are missing`,
    missing: { resource: 'memory', bytes: mebibytes * 2 ** 20 },
  }
}

/**
 * A standby takes over even if it lacks the additional memory of an active host. A guest with a
 * ceiling needs none.
 */
function tightTakeover(vm: ForecastVm, next: NodeId, all: readonly HostCandidate[]): Shortfall[] {
  const { freeMebibytes = Infinity } = all.find(({ node }) => node === next) ?? {}
  const missing = memoryFor(vm, 'active') - freeMebibytes
  if (missing <= 0 || isElastic(vm)) return []
  return [{ severity: 'weakened', ...lacking(`${nounOf(vm)} overfills ${next}`, missing) }]
}

function replaceHosts(
  vm: ForecastVm,
  layout: VmLayout<ForecastVm>,
  { gone, authorities }: Failure,
): Shortfall[] {
  const candidates = layout.candidatesOf(vm).filter(({ node }) => !gone.has(node))
  const lost = new Set(vm.hosts.filter((node) => !remains(vm, node, gone)))
  // The first host that remains makes the repair.
  const repairer = vm.hosts.find((node) => !lost.has(node))
  const mayRepair = authorities.some((node) => node === repairer)
  const hosts = mayRepair ? planVmHosts({ ...vm, lost, candidates }) : vm.hosts
  layout.set({ ...vm, hosts })
  const count = hosts.filter((node) => !lost.has(node)).length - 1
  if (count >= vm.backups) return []
  const isMute = count < 1 && vm.holdsOutput && vm.active !== undefined
  const severity = isMute ? 'stopped' : 'weakened'
  const has = count < 1 ? 'no standby' : `${count} of ${vm.backups} standbys`
  const message = `${nounOf(vm)} has ${has}${isMute ? ', and so holds its output' : ''}`
  if (!mayRepair)
    return [{ severity, message: `${message}: ${repairer} is no full node, and cannot add one` }]
  const spare = candidates.filter(({ node }) => !hosts.includes(node))
  const [guest] = guestFirst(hosts, { ...vm, candidates })
  const others = spare.filter(mayJoin(guest, { ...vm, candidates }))
  const free = others.flatMap((one) => (whyNotNew(one) ? [] : (one.freeMebibytes ?? Infinity)))
  if (free.length > 0)
    return [{ severity, ...lacking(message, memoryFor(vm, 'backup') - Math.max(...free)) }]
  const isRuledOut = others.length > 0 && others.every(({ unmet }) => unmet !== undefined)
  const where = others.length < spare.length ? 'in its site ' : ''
  const why = where + (isRuledOut ? 'meets its --require' : 'can host it')
  return [{ severity, message: `${message}: no other machine ${why}` }]
}
