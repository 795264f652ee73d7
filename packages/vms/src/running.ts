import type { ConfigOf, RunningComponent } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { VM_COMMANDS } from './commands.ts'
import { vmMetrics } from './core/vm-figures.ts'
import { vmCreate, vmPlan } from './create-vm.ts'
import { reachVm } from './reach-vm.ts'
import type { VmsShape } from './settings.ts'
import {
  vmConsole,
  vmDelete,
  vmFailover,
  vmList,
  vmMigrate,
  vmProtect,
  vmShow,
  vmStart,
  vmStop,
} from './vm-commands.ts'
import { VmsPart, type VmsPartDeps } from './vms-part.ts'

export function createVms(
  context: VmsPartDeps,
  config: ConfigOf<VmsShape>,
): RunningComponent<typeof VM_COMMANDS> {
  const vms = new VmsPart(context, config)
  const handler =
    <Input, Result>(ask: (vms: VmsPart, input: Input, options: AbortOptions) => Promise<Result>) =>
    (input: Input, options: AbortOptions): Promise<Result> =>
      context.askState(async () => {
        await vms.untilKnown(options)
        return await ask(vms, input, options)
      })
  return {
    start: () => vms.start(),
    handlers: {
      'vm.create': handler(vmCreate),
      'vm.plan': handler(vmPlan),
      'vm.list': handler(vmList),
      'vm.show': handler(vmShow),
      'vm.reach': handler(reachVm),
      'vm.console': handler(vmConsole),
      'vm.start': handler(vmStart),
      'vm.stop': handler(vmStop),
      'vm.protect': handler(vmProtect),
      'vm.migrate': handler(vmMigrate),
      'vm.failover': handler(vmFailover),
      'vm.delete': handler(vmDelete),
    },
    provides: { vms },
    isBusy: () => vms.hasWork || vms.gateway !== undefined,
    offers: () => (vms.gateway ? [vms.gateway.offer] : []),
    metrics: () => vmMetrics(vms.hostStates),
    [Symbol.asyncDispose]: () => vms[Symbol.asyncDispose](),
  }
}
