import type { RenewalHook } from '@mycelium/component'
import type { VmManagerDeps } from '../context.ts'
import type { VmManager } from '../vm-manager.ts'
import { RenewalRpc } from './peer-rpc.ts'

/** Returns the part of VMs in an upgrade. Every node answers, and the managing node acts. */
export function createRenewal(
  context: VmManagerDeps,
  vms: VmManager,
): Required<RenewalHook> & Disposable {
  const { hosting } = context
  const rpc = new RenewalRpc({
    ...context,
    hosts: () => vms.hosts,
    view: (name) => vms.leases.view(name),
    mayHost: () => !hosting.isKnown || hosting.abilities !== undefined,
  })
  return {
    renew: async (...given) =>
      (await import('./steps.ts')).renewVms({ context, vms, rpc }, ...given),
    [Symbol.dispose]: () => rpc[Symbol.dispose](),
  }
}
