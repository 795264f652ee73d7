import type { RunningComponent } from '@mycelium/component'
import type { Commands } from './commands.ts'
import type { Context } from './context.ts'
import { clusterDuties } from './drain.ts'
import { kubernetesHandlers } from './handlers.ts'
import { MachineManager } from './machine-manager.ts'

/** Creates the component that makes this node a machine of a Kubernetes cluster. */
export function createKubernetes(context: Context): RunningComponent<Commands> {
  const local = new MachineManager(context)
  return {
    start: () => local.start(),
    handlers: kubernetesHandlers(local),
    isBusy: () => local.enabled !== undefined,
    irreplaceable: async () =>
      local.enabled ? [`the machine ${local.enabled.name} of Kubernetes`] : [],
    beforeLeaving: async ({ node, scope }, options) => {
      const occupancy = scope === 'machine' && (await local.machine?.occupancy(options))
      return occupancy ? clusterDuties(node, local.roster.machines, occupancy) : []
    },
    offers: () => local.machine?.offers ?? [],
    [Symbol.asyncDispose]: () => local[Symbol.asyncDispose](),
  }
}
