/** What the channels of a host process are for. */

/** Of the channel that a host opens to its daemon. */
export function controlPurpose(vm: string): string {
  return `vm/${vm}/control/1`
}

/** Of the channels that it opens to whoever votes on leases. */
export function leasesPurpose(vm: string): string {
  return `vm/${vm}/leases/1`
}

/** Of the channels by which hosts of a VM learn where the others' guards may reach them. */
export function willsPurpose(vm: string): string {
  return `vm/${vm}/wills/1`
}

/** Of the channel that keeps its volume served by its daemon. */
export function diskPurpose(vm: string): string {
  return `vm/${vm}/disk/1`
}

/** The VM and the rest of a purpose. */
export function partsOf(purpose: string): { readonly vm: string; readonly what: string } {
  const [, vm = '', what = ''] = purpose.split('/')
  return { vm, what }
}
