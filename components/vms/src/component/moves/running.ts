/** What the `vms` component tells the node about the placement of VMs. */
import type { RunningComponent } from '@mycelium/component'
import { VM_MOVES } from '../../constants.ts'
import { describeMachines } from '../describe/describe-usage.ts'
import type { VmManagerDeps } from '../context.ts'
import type { PlacerDeps } from './placer.ts'

export function placementHooks(deps: PlacerDeps): Pick<RunningComponent, 'placer'> {
  const placer = () => import('./placer.ts')
  return {
    placer: {
      forecast: async (options) => (await placer()).forecast(deps, options),
      usage: (options) => describeMachines(deps.vms, options),
      mover: {
        kinds: VM_MOVES,
        plan: async (options) => (await placer()).plan(deps, options),
        planByLoad: async (options) => (await placer()).planByLoad(deps, options),
        execute: async (move, options) => (await placer()).execute(deps, move, options),
      },
    },
  }
}

/** Starts the moves of the setting `autoRebalance`, which end when `signal` aborts. */
export async function startRebalancer(
  deps: PlacerDeps & Pick<VmManagerDeps, 'clock' | 'logger' | 'call' | 'primary'>,
  signal: AbortSignal,
): Promise<void> {
  const { vms, primary } = deps
  const { surveyAll } = await import('./placer.ts')
  const { runRebalancer } = await import('./rebalancer.ts')
  void runRebalancer(
    {
      ...deps,
      isLeader: () => primary.status().isLeader,
      loads: () => vms.loads.ask(),
      survey: (options) => surveyAll(deps, options),
      change: (...given) => vms.definitions.change(...given),
    },
    signal,
  )
}
