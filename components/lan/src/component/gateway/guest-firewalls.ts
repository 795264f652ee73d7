import { Firewall, type OpenPort, type Redirect } from '@mycelium/gateway'
import { hostOf, type NetworkedVm } from '../../core/networked-vm.ts'
import { localSubnets } from '../lan/link.ts'

export interface GuestFirewallsDeps {
  /** Returns whether the guests of a namespace may reach the LAN. @default false */
  readonly reachesLan?: (namespace: string) => boolean
}

/** A redirected address, with the VMs that may connect to it even if they are confined. */
export interface GuestRedirect extends Redirect {
  /** @default all */
  readonly vms?: readonly string[]
}

/**
 * The firewalls of a gateway. A VM with private ports accepts traffic only on its forwarded and
 * published ports. Other VMs have no firewall.
 */
export class GuestFirewalls {
  readonly #deps: GuestFirewallsDeps
  readonly #gateway: string
  #served: readonly NetworkedVm[] = []
  #published: ReadonlyMap<string, readonly OpenPort[]> = new Map()
  #redirects: readonly GuestRedirect[] = []
  #byAddress = new Map<string, Firewall>()
  #byName = new Map<string, Firewall>()

  /** @param gateway - the gateway's address in the VM subnet, such as `10.77.0.1/24` */
  constructor(deps: GuestFirewallsDeps, gateway: string) {
    this.#deps = deps
    this.#gateway = gateway
  }

  /** Replaces the served VMs. A firewall keeps its flows while its address stays in use. */
  serve(served: readonly NetworkedVm[]): void {
    const before = this.#byAddress
    this.#served = served
    this.#byAddress = new Map()
    this.#byName = new Map()
    let subnets: readonly string[] | undefined
    for (const vm of served) {
      const { name, namespace, network } = vm
      if (network === undefined || vm.privatePorts === undefined) continue
      const guest = hostOf(network.address)
      const firewall = before.get(guest) ?? new Firewall({ guest, gateway: this.#gateway })
      firewall.open(this.publishedPortsOf(vm))
      const isConfined = namespace !== undefined && !this.#deps.reachesLan?.(namespace)
      if (isConfined) subnets ??= [this.#gateway, ...localSubnets()]
      const servers = this.#redirects.filter(({ vms }) => vms?.includes(name) ?? true)
      firewall.confine(isConfined ? { subnets, nameServer: network.router, servers } : undefined)
      this.#byAddress.set(guest, firewall)
      this.#byName.set(name, firewall)
    }
  }

  /** Opens the guest ports that are published on the LAN, given by VM name. */
  publish(ports: ReadonlyMap<string, readonly OpenPort[]>): void {
    this.#published = ports
    this.serve(this.#served)
  }

  /** Lets guests connect to the addresses that are redirected for them. */
  permit(redirects: readonly GuestRedirect[]): void {
    this.#redirects = redirects
    this.serve(this.#served)
  }

  of(vm: string): Firewall | undefined {
    return this.#byName.get(vm)
  }

  /** Returns the firewall of the guest with this IPv4 address. */
  at(address: string): Firewall | undefined {
    return this.#byAddress.get(address)
  }

  publishedPortsOf({ name, ports, privatePorts = [] }: NetworkedVm): readonly OpenPort[] {
    const given = ports.map(({ guest }): OpenPort => ({ protocol: 'tcp', port: guest }))
    return [...given, ...(this.#published.get(name) ?? [])].filter(
      ({ protocol, port }) => protocol === 'udp' || !privatePorts.includes(port),
    )
  }
}
