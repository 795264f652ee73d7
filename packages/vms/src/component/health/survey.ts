import type { ServiceReport } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import { delayTroubleOf } from '../../core/delay-texts.ts'
import { serviceStateOf } from '../../core/service-state.ts'
import { describeNow } from '../handlers/lifecycle.ts'
import type { VmManager } from '../manager/vm-manager.ts'

/** Reports the VMs for the verdict. A guest that belongs to something else is reported by that. */
export async function surveyVms(vms: VmManager, options: AbortOptions): Promise<ServiceReport[]> {
  await vms.untilKnown(options)
  const own = vms.definitions.all.filter(({ belongsTo }) => belongsTo === undefined)
  return await Promise.all(
    own.map(async (definition) => {
      const vm = await describeNow(vms, definition)
      const { name, node, protectedBy: standbys, message } = vm
      const details = `mycelium vm show ${name}`
      const trouble = delayTroubleOf(vm)
      return {
        ...{ kind: 'VM', name, state: serviceStateOf(vm), node, standbys, message, details },
        ...(trouble && { [trouble.kind]: `${trouble.message}. To do: ${trouble.fix}` }),
      }
    }),
  )
}
