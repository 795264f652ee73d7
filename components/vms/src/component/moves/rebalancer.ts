/** Makes the moves of the setting `autoRebalance`. */
import { type NodeContext, ReconcileLoop } from '@mycelium/component'
import type { Move, Shortfall } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import {
  type BalancedVm,
  LoadBalancer,
  OBSERVE_MS,
  withDeparture,
} from '../../core/moves/load-balancer.ts'
import type { Loads } from '../../core/load/machine-load.ts'
import type { VmStore } from '../store.ts'

export interface RebalancerDeps extends Pick<NodeContext, 'clock' | 'logger' | 'call'> {
  readonly workload?: Pick<NonNullable<NodeContext['workload']>, 'survey'> | undefined
  readonly isLeader: () => boolean
  readonly loads: () => Promise<Loads>
  readonly survey: (options: AbortOptions) => Promise<readonly BalancedVm[]>
  readonly change: VmStore['change']
}

/** Runs until `signal` aborts, and never rejects. Only the leader asks and moves. */
export async function runRebalancer(deps: RebalancerDeps, signal: AbortSignal): Promise<void> {
  const { clock, isLeader, loads, survey } = deps
  const balancer = new LoadBalancer()
  const init = { name: 'rebalancing', intervalMs: OBSERVE_MS, signal }
  await new ReconcileLoop(deps, init).run(async () => {
    const before = balancer.measured
    const isDue = balancer.observe(isLeader() ? await loads() : new Map(), clock.now())
    for (const node of balancer.measured.filter((one) => !before.includes(one)))
      deps.logger.log('info', 'a full machine is measured before a VM moves', { node })
    if (!isDue) return
    const planned = balancer.choose(await survey({ signal }), clock.unixMs())
    if (planned === undefined || !(await isNetworkProtected(deps, { signal }))) return
    const { message, ...move } = planned
    await execute(deps, move, { signal })
    deps.logger.log('info', 'VM moved for load', { vm: move.name, message })
  })
}

/** Checks what the VMs do not show: the voters, the witness, volumes and other services. */
async function isNetworkProtected(
  { call, workload }: RebalancerDeps,
  options: AbortOptions,
): Promise<boolean> {
  const services = (await workload?.survey?.(options)) ?? []
  if (services.some(({ state }) => state === 'unprotected' || state === 'down')) return false
  const { machines } = (await call('placement.capacity', {}, options)) as {
    readonly machines: readonly { readonly shortfalls: readonly Shortfall[] }[]
  }
  return machines.every(({ shortfalls }) => shortfalls.every((one) => one.severity !== 'blocked'))
}

async function execute(deps: RebalancerDeps, move: Move, options: AbortOptions): Promise<void> {
  const { change, call, clock } = deps
  // It is stored first, so that neither this leader nor the next repeats a move that fails.
  await change(
    move.name,
    (vm) => ({ ...vm, leftAt: withDeparture(vm, move, clock.unixMs()) }),
    options,
  )
  // The command is audited, and takes the lease that allows one move at a time.
  await call('placement.move', move, options)
}
