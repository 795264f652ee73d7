/** The part of VMs in `capacity` and `rebalance`, and moves that keep their protection. */
import {
  ConflictError,
  type NodeContext,
  NotReadyError,
  type SharedState,
} from '@mycelium/component'
import { type Forecast, isTestCopy, type Move, type MovePlan } from '@mycelium/component/core'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { type ForecastVm, forecastVms } from '../../core/moves/forecast-vms.ts'
import { planLoadMoves } from '../../core/moves/plan-load-moves.ts'
import { planVmMoves, whyNotMoved } from '../../core/moves/plan-vm-moves.ts'
import type { CommandInput, CommandResult } from '../commands.ts'
import type { VmDefinition } from '../definition.ts'
import { standbysWithFiles } from '../describe/describe-vm.ts'
import { giveUpExtraHost } from '../placement/extra-host.ts'
import { describeNow } from '../describe/describe-now.ts'
import { vmMigrate } from '../handlers/migrate.ts'
import { definitionOf } from '../store.ts'
import { type VmLockDeps, withVmLock } from '../leases/vm-lock.ts'
import type { VmManager } from '../vm-manager.ts'
import { standbysIn, type VmView } from '../leases/vm-view.ts'

const AGAIN = 'run the command again'

export interface PlacerDeps extends VmLockDeps, Pick<NodeContext, 'membership' | 'workload'> {
  readonly vms: VmManager
}

export async function forecast(deps: PlacerDeps, options: AbortOptions): Promise<Forecast> {
  const all = await surveyAll(deps, options)
  const { authorities = [] } = deps.membership.status().network ?? {}
  return { without: (gone) => forecastVms(all, { gone, authorities }) }
}

export async function plan(deps: PlacerDeps, options: AbortOptions): Promise<MovePlan> {
  return planVmMoves(await surveyAll(deps, options))
}

export async function planByLoad(deps: PlacerDeps, options: AbortOptions): Promise<MovePlan> {
  return planLoadMoves(await surveyAll(deps, options), await deps.vms.loads.ask())
}

/** Moves a guest or a standby. A new host is an additional standby until it is in sync. */
export async function execute(deps: PlacerDeps, move: Move, options: AbortOptions): Promise<void> {
  const { vms, stopped } = deps
  const { name } = move
  await vms.untilKnown(options)
  await withVmLock(deps, name, { ...options, wait: true }, async (held) => {
    const vm = await definitionOf(vms, name)
    const why = whyNotMoved(await survey(deps, vm), move)
    if (why !== undefined) throw new NotReadyError(`${name} was not moved: ${why}`, { fix: AGAIN })
    const signal = AbortSignal.any([held, ...(options.signal ? [options.signal] : [])])
    try {
      await moveHost(vms, vm, move, { signal })
    } catch (error) {
      // If this fails too, the repair of hosts does it when the lock is free.
      await giveUpExtraHost(vms.definitions, name, { signal: stopped }).catch(() => {})
      throw error
    }
  })
}

/** Handles `vm.migrate`. A guest that moves to a new host keeps its standbys, if it can. */
export async function migrate(
  deps: PlacerDeps & Pick<NodeContext & SharedState, 'directory' | 'version'>,
  input: CommandInput<'vm.migrate'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.migrate'>> {
  const { vms, directory, version } = deps
  const { name } = input
  const vm = await survey(deps, await definitionOf(vms, name))
  const [from, to] = [vm.active, input.to as NodeId | undefined]
  const move = from && to && !vm.hosts.includes(to) && { kind: 'guest', name, from, to }
  // The repair of an earlier release would drop the additional standby.
  const isMixed = vm.hosts.some((node) => (directory.node(node)?.version ?? version) !== version)
  if (!move || vm.backups === 0 || vm.survive || isMixed || whyNotMoved(vm, move))
    return await vmMigrate(vms, input, options)
  await execute(deps, move, options)
  return { vm: await describeNow(vms, await definitionOf(vms, name)) }
}

async function moveHost(
  vms: VmManager,
  vm: VmDefinition,
  { kind, name, from, to }: Move,
  options: AbortOptions,
): Promise<void> {
  const isNew = !vm.hosts.includes(to)
  const hosts = vm.hosts.map((node) => (isNew && node === from ? to : node))
  const wider = { hosts: [...vm.hosts, to], extraHost: to }
  const during = isNew ? await setHosts(vms, vm, wider, options) : vm
  await untilInSync(vms, during, during.hosts, options)
  if (kind === 'guest') await vmMigrate(vms, { name, to }, options)
  const { active } = await untilInSync(vms, during, hosts, options)
  if (active === from)
    throw new ConflictError(`${name} has failed over to ${from}`, { remedy: AGAIN })
  if (isNew) await setHosts(vms, during, { hosts, extraHost: undefined }, options)
}

const hostsChanged = (name: string): Error =>
  new ConflictError(`${name} was stopped, or its hosts have changed`, { remedy: AGAIN })

function isUnchanged(before: VmDefinition, now: VmDefinition | undefined): boolean {
  return now?.id === before.id && !now.isStopped && now.hosts.join() === before.hosts.join()
}

async function setHosts(
  { definitions, volumes }: VmManager,
  before: VmDefinition,
  fields: Pick<VmDefinition, 'hosts' | 'extraHost'>,
  options: AbortOptions,
): Promise<VmDefinition> {
  const change = (now: VmDefinition): VmDefinition => {
    if (!isUnchanged(before, now)) throw hostsChanged(before.name)
    return { ...now, ...fields }
  }
  const changed = await definitions.change(before.name, change, options)
  await volumes.follow(changed, options)
  return changed
}

/** Waits until the VM runs, and each of the nodes runs it or is in sync. */
async function untilInSync(
  { leases, definitions }: VmManager,
  vm: VmDefinition,
  nodes: readonly NodeId[],
  options: AbortOptions,
): Promise<VmView> {
  const isInSync = (view: VmView): boolean =>
    view.active !== undefined &&
    nodes.every((node) => node === view.active || standbysIn(view).includes(node))
  for (;;) {
    const isOver = (now: VmView): boolean =>
      isInSync(now) || !isUnchanged(vm, definitions.get(vm.name))
    const view = await leases.until(vm.name, isOver, options)
    // The cache of definitions may lag.
    if (!isUnchanged(vm, await definitions.find(vm.name, options))) throw hostsChanged(vm.name)
    if (isInSync(view)) return view
  }
}

export async function surveyAll(deps: PlacerDeps, options: AbortOptions): Promise<ForecastVm[]> {
  await deps.vms.untilKnown(options)
  const all: ForecastVm[] = []
  for (const vm of await deps.vms.definitions.list(options))
    if (!isTestCopy(vm.name)) all.push(await survey(deps, vm))
  return all
}

async function survey({ vms, workload }: PlacerDeps, vm: VmDefinition): Promise<ForecastVm> {
  const { name, hosts } = vm
  const view = await vms.leases.view(name)
  const candidates = await vms.placement.candidates(vm)
  const active = vm.isStopped ? undefined : view.active
  return {
    ...{ ...vms.placement.withNeed(vm), candidates, active },
    standbys: active === undefined ? [] : standbysWithFiles(view, candidates),
    isChanging: vm.conversion !== undefined || hosts.some((node) => workload?.drainOf?.(node)),
    hasDisk: vm.disk !== undefined,
    holdsOutput: vm.unprotected === 'hold',
    gateways: vm.gateways.filter((node) => vms.gateways.some((one) => one.node === node)),
    opensGateways: vm.opensGateways === true,
    isProject: vm.belongsTo?.startsWith('project '),
  }
}
