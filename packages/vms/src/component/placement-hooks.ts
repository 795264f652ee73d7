/** What the `vms` component tells the node about the placement of VMs. */
import type { RunningComponent } from '@mycelium/component'
import type { VmManager } from './vm-manager.ts'

export function placementHooks(vms: VmManager): Pick<RunningComponent, 'status'> {
  return {
    status: () => {
      const all = vms.areKnown ? vms.definitions.all : []
      return { fields: {}, warnings: all.flatMap((vm) => vms.placement.brokenRules(vm)) }
    },
  }
}
