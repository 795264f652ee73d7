/** What the `vms` component tells the node about the placement, age and hosts of VMs. */
import type { RunningComponent } from '@mycelium/component'
import { VM_MOVES } from '../constants.ts'
import type { HostAdvice } from './health/host-advice.ts'
import { rangeWarnings } from './host-ports.ts'
import { updateAdvice } from './images/system-age.ts'
import type { PlacerDeps } from './placer.ts'

export function placementHooks(
  deps: PlacerDeps,
  advice: HostAdvice,
): Pick<RunningComponent, 'status' | 'placer'> {
  const { vms } = deps
  const placer = () => import('./placer.ts')
  return {
    status: () => {
      const all = vms.areKnown ? vms.definitions.all : []
      const broken = all.flatMap((vm) => vms.placement.brokenRules(vm))
      const due = all.flatMap((vm) => updateAdvice(vms, vm))
      const ofHosts = [...(advice.status.warnings ?? []), ...rangeWarnings(vms.hostStates)]
      return { fields: {}, warnings: [...broken, ...due, ...ofHosts] }
    },
    placer: {
      forecast: async (options) => (await placer()).forecast(deps, options),
      mover: {
        kinds: VM_MOVES,
        plan: async (options) => (await placer()).plan(deps, options),
        execute: async (move, options) => (await placer()).execute(deps, move, options),
      },
    },
  }
}
