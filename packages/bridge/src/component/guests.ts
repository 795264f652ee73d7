/** Finds the projects and VMs that exports and imports name. */
import { UsageError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { Context } from './context.ts'
import type { GuestRecord } from './store.ts'

/** Rejects with `ERR_NODE_USAGE` if there is no such guest, or if the port is a private one. */
export async function findGuest(
  { vms }: Context,
  { name, port }: { readonly name: string; readonly port?: number },
  options: AbortOptions,
): Promise<GuestRecord> {
  const vm = await vms.definitions.find(name, options)
  if (vm?.network === undefined) throw new UsageError(`there is no project or VM ${name}`)
  if (port !== undefined && vm.privatePorts?.includes(port))
    throw new UsageError(`${port} is a private port of ${name}`)
  return { name, namespace: vm.namespace }
}

/** Returns whether a VM is the one that a record means. An isolated one is cut off from bridges. */
export function isGuest(guest: GuestRecord, vm: GuestRecord & { isIsolated?: unknown }): boolean {
  return vm.name === guest.name && vm.namespace === guest.namespace && !vm.isIsolated
}
