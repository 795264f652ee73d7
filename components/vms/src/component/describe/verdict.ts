import type { ServiceReport } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { delayTroubleOf } from '../../core/health/delay-texts.ts'
import { serviceMessageOf, serviceStateOf } from '../../core/describe/service-state.ts'
import { describeNow } from './describe-now.ts'
import type { VmManager } from '../vm-manager.ts'

/** Reports the VMs for the verdict. A guest that belongs to something else is reported by that. */
export async function surveyVms(vms: VmManager, options: AbortOptions): Promise<ServiceReport[]> {
  await vms.untilKnown(options)
  const own = vms.definitions.all.filter(({ belongsTo }) => belongsTo === undefined)
  return await Promise.all(
    own.map(async (definition) => {
      const vm = await describeNow(vms, definition)
      const { name, node, protectedBy: standbys } = vm
      const details = `mycelium vm show ${name}`
      const trouble = delayTroubleOf(vm)
      return {
        ...{ kind: 'VM', name, state: serviceStateOf(vm), node, standbys, details },
        ...serviceMessageOf(vm),
        ...(trouble && { [trouble.kind]: toDo(trouble.message, trouble.fix) }),
        ...(trouble && { remedies: { [trouble.kind]: trouble.fix } }),
      }
    }),
  )
}
