/** What the `vms` component tells the node about the placement of VMs. */
import type { RunningComponent } from '@mycelium/component'
import { VM_MOVES } from '../../constants.ts'
import type { PlacerDeps } from './placer.ts'

export function placementHooks(deps: PlacerDeps): Pick<RunningComponent, 'placer'> {
  const placer = () => import('./placer.ts')
  return {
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
