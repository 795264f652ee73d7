import { NotReadyError } from '@mycelium/component'
import { type ConverterDeps, fetchOnReachedHosts } from './converter.ts'
import { vmChange } from '../handlers/change.ts'
import { definitionOf } from '../store.ts'
import type { VmSystems } from '../vms-of-node.ts'
import { COMPOSE } from '../images/image-manager.ts'
import { updateAdvice } from '../images/system-age.ts'

export function createVmSystems(deps: ConverterDeps): VmSystems {
  const { vms } = deps
  return {
    peek: (name) => {
      const vm = vms.areKnown ? vms.definitions.get(name) : undefined
      return vm && { ...vm.image, isOld: updateAdvice(vms, vm).length > 0 }
    },
    read: async (name, options) => {
      await vms.untilKnown(options)
      return (await definitionOf(vms, name)).image
    },
    findNewest: async ({ signal = deps.stopped, onSecurityFiles }) => {
      const { findNewestComposePackages } = await import('../images/guest-makers.ts')
      return await findNewestComposePackages({ signal, onSecurityFiles })
    },
    buildNewest: async ({ signal = deps.stopped }) =>
      (await vms.images.findSystem(COMPOSE, { signal, renew: true })).ref,
    bootWith: async (name, system, { signal = deps.stopped }) => {
      await vms.untilKnown({ signal })
      const vm = await definitionOf(vms, name)
      if (vm.conversion) throw new NotReadyError(`the change of --survive of ${name} is unfinished`)
      // The guest must boot even if the node that has built the system fails now.
      const beforeNewSystem = () => fetchOnReachedHosts(deps, vm, system, { signal })
      await vmChange(vms, { name }, { system, beforeNewSystem, signal })
    },
  }
}
