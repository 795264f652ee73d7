/** Decides which address a guest gets for the `.local` name of a published VM. */

export interface NamedVm {
  readonly names: readonly string[]
  readonly lanAddress: string
  readonly vmAddress: string
  readonly ports: readonly { readonly own: number; readonly guest: number }[]
}

/**
 * Returns the address of each name for the guest at `asker`. Another VM's name leads to its VM
 * address, because that path needs no passt and survives a failover. A VM that publishes a port
 * under another number is reached at its LAN address, where that number applies.
 */
export function addressesFor(asker: string, vms: readonly NamedVm[]): ReadonlyMap<string, string> {
  return new Map(
    vms.flatMap(({ names, lanAddress, vmAddress, ports }) => {
      const isDirect = vmAddress !== asker && ports.every(({ own, guest }) => own === guest)
      return names.map((name) => [name, isDirect ? vmAddress : lanAddress] as const)
    }),
  )
}
