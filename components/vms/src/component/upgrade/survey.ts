/** Collects what the plan of a VM's renewal depends on. */
import { isDrained, isReachable } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { RenewedHost, RenewedVm } from '../../core/plan-renewal.ts'
import { hasRoom, planVmHosts } from '../../core/placement/plan-vm-hosts.ts'
import type { VmDefinition } from '../definition.ts'
import { standbysWithFiles } from '../describe/describe-vm.ts'
import { standbysWanted } from '../placement/drained-hosts.ts'
import type { VmManagerDeps } from '../context.ts'
import type { VmManager } from '../vm-manager.ts'
import { type HostReport, RENEWALS } from './peer-rpc.ts'

/** How often a move may fail before the guest stays where it is. */
const MOVES_MAX = 3
/** The most machines that are asked whether they are about to host VMs. */
const ASKED_MAX = 16

export interface RenewalDeps {
  readonly context: VmManagerDeps
  readonly vms: VmManager
  /** Names this upgrade or renewal, so that the failed moves of an earlier one do not count. */
  readonly attempt: string
}

export async function surveyVm(
  deps: RenewalDeps,
  vm: VmDefinition,
  options: AbortOptions,
): Promise<RenewedVm> {
  const { vms, context } = deps
  const { name, backups, survive, isStopped, renewal, failedMoves } = vm
  const view = await vms.leases.view(name)
  const candidates = await vms.placement.candidates(vm)
  // The record names the standbys of the former host until the new one has updated it.
  const active = (view.record?.departure ?? view.record?.formerEpoch) ? undefined : view.active
  const inSync = active === undefined ? [] : standbysWithFiles(view, candidates)
  const mayRun = (node: NodeId): boolean =>
    candidates.some(
      (one) => one.node === node && !(one.unmet ?? one.unfit) && hasRoom(one, vm, 'active'),
    )
  const describe = async (node: NodeId): Promise<RenewedHost> => {
    const { process, isStandby = false, hasMemory } = await askHost(deps, node, name, options)
    const { unfit, failure = unfit } = candidates.find((one) => one.node === node) ?? {}
    return {
      ...{ node, process, isStandby, failure, mayRun: mayRun(node) },
      // The record may still name a standby whose process has just been replaced.
      isInSync: inSync.includes(node) && isStandby && hasMemory === true,
      isDrained: isDrained(context.workload?.drainOf?.(node)),
    }
  }
  const nodes = new Set([...vm.hosts, ...(active ? [active] : [])])
  const spare = planVmHosts({
    ...{ ...vm, backups: vm.hosts.length, lost: new Set<NodeId>() },
    candidates: candidates.filter(({ failure }) => failure === undefined),
  }).find((node) => !nodes.has(node))
  const isGivenUp = failedMoves?.version === deps.attempt && failedMoves.count >= MOVES_MAX
  return {
    ...{ name, backups, survive, isStopped, renewal, active },
    isChanging: Boolean(vm.conversion ?? vm.rollback ?? vm.isFilling ?? vm.extraHost),
    hosts: await Promise.all([...nodes].map(describe)),
    hostCount: standbysWanted(vm, context.workload) + 1,
    spare: spare && { node: spare, mayRun: mayRun(spare) },
    moveFailure: isGivenUp ? failedMoves.why : undefined,
  }
}

/**
 * Returns a machine that will offer to host VMs. A daemon that has just started does so only when
 * it has probed its QEMU, and must not be taken for a machine without room meanwhile.
 */
export async function findLateHost(
  deps: RenewalDeps,
  vm: VmDefinition,
  options: AbortOptions,
): Promise<NodeId | undefined> {
  const { fabric, membership } = deps.context
  const known = (await deps.vms.placement.hosts(vm)).map(({ node }) => node)
  const others = [
    ...new Set([...vm.hosts, membership.node, ...fabric.peers.map(({ peer }) => peer)]),
  ]
    .filter((node) => !known.includes(node))
    .slice(0, ASKED_MAX)
  const reports = await Promise.all(others.map((node) => askHost(deps, node, vm.name, options)))
  return others.find((_, index) => reports[index]?.mayHost)
}

async function askHost(
  { context }: RenewalDeps,
  node: NodeId,
  vm: string,
  options: AbortOptions,
): Promise<Partial<Omit<HostReport, 'process'>> & Pick<RenewedHost, 'process'>> {
  if (node !== context.membership.node && !isReachable(context, node)) return { process: 'absent' }
  try {
    return await RENEWALS.ask(context, node, { vm }, options)
  } catch {
    options.signal?.throwIfAborted()
    const isUpgraded = context.directory.node(node)?.version === context.version
    return { process: isUpgraded ? 'unknown' : 'absent' }
  }
}
