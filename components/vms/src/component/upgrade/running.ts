import type { RenewalHook } from '@mycelium/component'
import type { VmManagerDeps } from '../context.ts'
import type { VmManager } from '../vm-manager.ts'
import { serveRenewals } from './peer-rpc.ts'

/** Returns the part of VMs in an upgrade. Every node answers, and the managing node acts. */
export function createRenewal(
  context: VmManagerDeps,
  vms: VmManager,
): Required<RenewalHook> & Disposable {
  const served = serveRenewals(context, vms)
  return {
    renew: async (...given) => (await import('./steps.ts')).renewVms({ context, vms }, ...given),
    [Symbol.dispose]: () => served[Symbol.dispose](),
  }
}
