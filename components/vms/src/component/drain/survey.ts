/** Finds the VMs in which a drained machine has a part, and where else they can be. */
import { type Departure, isDrained, type Workload } from '@mycelium/component'
import type { AbortOptions, Clock, NodeId } from '@mycelium/interface'
import type { VolumeView } from '@mycelium/storage/component'
import type { VmDefinition } from '../definition.ts'
import { standbysWithFiles } from '../describe/describe-vm.ts'
import type { KnownHost } from '../placement/fit-hosts.ts'
import type { VmManager } from '../vm-manager.ts'

export interface DrainDeps {
  readonly clock: Clock
  readonly vms: VmManager
  readonly workload: Workload | undefined
}

/** One VM, as a drain sees it. */
export interface VmSurvey {
  readonly vm: VmDefinition
  /** The node that runs it. There is none while it boots, and until a migration is final. */
  readonly active: NodeId | undefined
  /** The active host and the standbys that are in sync, or the hosts with a stopped VM's files. */
  readonly inSync: readonly NodeId[]
  /** The reachable machines in service that host it, or would in place of the drained one. */
  readonly others: readonly KnownHost[]
  /** The reachable gateways that serve it. */
  readonly gateways: readonly NodeId[]
  /** Its volume, if the drained machine has a replica of it. */
  readonly volume: Pick<VolumeView, 'copies' | 'copiesWanted'> | undefined
}

export async function surveyVms(
  deps: DrainDeps,
  { node }: Departure,
  options: AbortOptions,
): Promise<readonly VmSurvey[]> {
  await deps.vms.untilKnown(options)
  const surveys: VmSurvey[] = []
  for (const vm of await deps.vms.definitions.list(options)) {
    const shown = vm.isStopped ? undefined : await deps.vms.volumes.show(vm, options)
    const volume = shown?.copies.some((copy) => copy.node === node) ? shown : undefined
    const survey = await surveyVm(deps, vm, node)
    if (volume ?? [...vm.hosts, ...vm.gateways, survey.active].includes(node))
      surveys.push({ ...survey, volume })
  }
  return surveys
}

async function surveyVm(
  { vms, workload }: DrainDeps,
  vm: VmDefinition,
  node: NodeId,
): Promise<Omit<VmSurvey, 'volume'>> {
  const view = await vms.leases.view(vm.name)
  const candidates = await vms.placement.candidates(vm)
  const isOut = (one: NodeId): boolean => isDrained(workload?.drainOf?.(one))
  // A plan is made before the machine is drained, and so before placement makes up for it.
  const extra = Number(vm.hosts.includes(node) && !isOut(node))
  const planned = await vms.placement.plan({ ...vm, backups: vm.backups + extra })
  const active = vm.isStopped || view.record?.departure ? undefined : view.active
  const withFiles = candidates.filter(
    ({ files }) => files?.lacksImage !== true && (!vm.disk || files?.disk === 'good'),
  )
  const running = active === undefined ? [] : [active, ...standbysWithFiles(view, candidates)]
  return {
    vm,
    active,
    inSync: vm.isStopped
      ? vm.hosts.filter((host) => withFiles.some((one) => one.node === host))
      : running,
    others: planned
      .filter((one) => one !== node && !isOut(one))
      .flatMap((one) => candidates.find((candidate) => candidate.node === one) ?? []),
    gateways: vm.gateways.filter((one) => vms.gateways.some((offer) => offer.node === one)),
  }
}
