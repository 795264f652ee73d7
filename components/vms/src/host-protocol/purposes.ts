/** The purposes (protocol names) of a host process's channels. */

/** The control channel from a host process to its daemon. */
export function controlPurpose(vm: string): string {
  return `vm/${vm}/control/1`
}

/** The channels from a host process to the voters, for its lease. */
export function leasesPurpose(vm: string): string {
  return `vm/${vm}/leases/1`
}

/** The channels over which a VM's hosts exchange the addresses and keys for lease releases. */
export function leaseReleasePurpose(vm: string): string {
  return `vm/${vm}/wills/1`
}

/** The channel that keeps the daemon serving the VM's volume. */
export function diskPurpose(vm: string): string {
  return `vm/${vm}/disk/1`
}

/** The channels from a daemon to its host process, for the snapshots of the VM's disk. */
export function snapshotsPurpose(vm: string): string {
  return `vm/${vm}/snapshots/1`
}

/** The channels from a daemon to its host process, one for each viewer of the VM's screen. */
export function screenPurpose(vm: string): string {
  return `vm/${vm}/screen/1`
}

/** Splits a purpose into the VM's name and the kind of channel. */
export function partsOf(purpose: string): { readonly vm: string; readonly what: string } {
  const [, vm = '', what = ''] = purpose.split('/')
  return { vm, what }
}
