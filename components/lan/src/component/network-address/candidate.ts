import type { Socket } from 'node:net'
import type { NodeContext } from '@mycelium/component'
import {
  type ListeningVirtualIp,
  openListeningVirtualIp,
  type VirtualIp,
  type VirtualIpInit,
} from '@mycelium/gateway'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import type { PrimaryState } from '@mycelium/spores/component'
import { VM_TTL_MS } from '../../constants.ts'
import { MachineWatches } from '../lan/machine-watches.ts'
import { ResponderSockets } from '../lan/responder-sockets.ts'
import { VirtualIpLease, type VirtualIpLeaseInit } from '../lan/virtual-ip-lease.ts'

export type AddressDeps = NodeContext & NodeLinks & PrimaryState
export type Accept = (socket: Socket, client: string) => void

interface User {
  isServing(): boolean
  /** Returns the mDNS names of the address. @default none */
  names?(): readonly string[]
  /** Returns why this node cannot serve, if it cannot: `it is no gateway`. */
  whyNot?(): string | undefined
  /** Returns the VMs that it should lead to but does not reach. @default none */
  unreached?(): readonly string[]
}

interface ListeningUser extends User {
  /** The TCP ports that components serve now. */
  readonly ports: ReadonlyMap<number, Accept>
}

/** The user of an address that opens the virtual IP itself, whenever this node gets the lease. */
export interface VpnAddressUser extends User {
  open(init: VirtualIpInit): VirtualIp
}

export type AddressUser = ListeningUser | VpnAddressUser

export interface CandidateDeps extends AddressDeps {
  readonly user: AddressUser
}

export interface CandidateInit extends Omit<VirtualIpLeaseInit, 'whyPorts'> {
  readonly names: readonly string[]
}

/**
 * Competes for an address that leads to this node, and serves it while it holds it. A static
 * address has the same lease and MAC address as it would for a VM, so the two never conflict.
 */
export class Candidate {
  readonly init: CandidateInit
  readonly #lease: VirtualIpLease
  #virtualIp: VirtualIp | undefined
  #listening: (Pick<ListeningUser, 'ports'> & { virtualIp: ListeningVirtualIp }) | undefined

  constructor(deps: CandidateDeps, init: CandidateInit) {
    this.init = init
    const { user } = deps
    const open = (one: VirtualIpInit): VirtualIp =>
      (this.#virtualIp = 'ports' in user ? this.#listen(deps, user, one) : user.open(one))
    this.#lease = new VirtualIpLease(
      {
        ...deps,
        self: deps.membership.node,
        machines: new MachineWatches(deps.links),
        mdns: new ResponderSockets(deps.logger),
        ttlMs: () => Math.max(VM_TTL_MS, deps.primary.status().pair?.leaseTtlMs ?? 0),
        virtualIps: { open },
        assigned: () => {},
        // The holder goes on without a quorum, which is when people most need to reach a node.
        reaches: () => true,
      },
      { ...init, whyPorts: undefined },
      // With a real time, `lan publish` could take this holder for the gateway of its VM.
      { planAt: 0, names: new Map([[init.slot, init.names]]), relays: [] },
    )
  }

  get isHolder(): boolean {
    return this.#virtualIp?.isClosed === false
  }

  /** Listens on the ports that components serve now, if it holds the address. */
  updatePorts(): void {
    this.#listening?.virtualIp.setPorts([...this.#listening.ports.keys()])
  }

  /** Ends the connections, and releases the lease. Never rejects. */
  async stop(why: Parameters<VirtualIpLease['stop']>[0]): Promise<void> {
    if (this.isHolder) await this.#listening?.virtualIp.hangUp()
    await this.#lease.stop(why)
  }

  #listen(deps: AddressDeps, { ports }: ListeningUser, init: VirtualIpInit): VirtualIp {
    const accept = (socket: Socket): void => {
      const [served, client] = [ports.get(socket.localPort ?? 0), socket.remoteAddress]
      if (served && client) served(socket, client)
      else socket.destroy()
    }
    const virtualIp = openListeningVirtualIp(deps, { ...init, ports: [...ports.keys()], accept })
    this.#listening = { ports, virtualIp }
    return virtualIp
  }
}
