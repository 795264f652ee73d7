import { connect, type Socket } from 'node:net'
import type { Finding, Offer } from '@mycelium/component'
import {
  createGateway,
  EdgePath,
  type GatewayTakeover,
  type SplicingInit,
  type SplicingSegment,
  type Gateway,
  type GatewayDeps,
  type GatewayVmStats,
  type HairpinSegment,
  LanDevices,
  type LeadPort,
  type OpenPort,
  type PasstWay,
  type RateLimit,
  type ProxyArpSegment,
  type RedirectSegment,
  type TunnelSegment,
  VlanSwitch,
  VMS_MAX,
  withHairpin,
  withRedirects,
  withTunnel,
  withVirtualIps,
} from '@mycelium/gateway'
import type { BulkChannelProvider, Clock, Defaulted, Logger, NodeId } from '@mycelium/interface'
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { withClock } from '@mycelium/interface/system'
import { GATEWAY_SERVICE } from '../../constants.ts'
import {
  formatIpv4Interface,
  type Ipv4Interface,
  isSameNetwork,
  parseIpv4Interface,
} from '../../core/ipv4.ts'
import { answerWith, NameTable } from '../../core/name-table.ts'
import type { GatewayOffer } from '../../core/plan-vm-network.ts'
import { carriesBetween, conflictOf, routersToProxy } from '../../core/vm-gateways.ts'
import { hostOf, type NetworkedVm, usedBy } from '../../core/networked-vm.ts'
import { clientSubnets } from '../lan/link.ts'
import { STREAM } from '../lan/relays.ts'
import { FINDINGS } from './findings.ts'
import type { ServedGuest } from './served-guest.ts'
import { traitsOf } from './gateway-offers.ts'
import { GuestFirewalls, type GuestFirewallsDeps, type GuestRedirect } from './guest-firewalls.ts'
import type { OptionalPasst } from './optional-passt.ts'
import { checkApart, openUplink } from './uplink.ts'

/** The smallest burst of a rate limit: two frames of the maximum size. */
const BURST_BYTES_MIN = 20_000
/** Each response to a keepalive costs a checkpoint, and a reboot closes the connections anyway. */
const GUEST_KEEP_ALIVE_MS = 300_000

export interface ServiceGatewayDeps extends GuestFirewallsDeps, Pick<GatewayDeps, 'silentSince'> {
  readonly clock: Clock
  readonly logger: Logger
  /** Accepts channels from host processes on this and other machines. */
  readonly channels: BulkChannelProvider
  /** Further details of the gateway's offer, such as the versions of definitions that it reads. */
  readonly offerDetails?: () => Offer['details']
}

interface ServiceGatewayInit {
  readonly self: NodeId
  readonly address: string
  readonly isAutomatic?: boolean
  /** @default true */
  readonly segmentationOffload?: boolean
}

/** Returns a rate limit whose burst is a tenth of a second of traffic. */
function limitOf(megabitsPerSecond: number): RateLimit {
  const bytesPerSecond = megabitsPerSecond * 125_000
  return { bytesPerSecond, burstBytes: Math.max(bytesPerSecond / 10, BURST_BYTES_MIN) }
}

/** Maps a VM's address to its own loopback address, so that all VMs can use the same port. */
function loopbackOf(address: string): string {
  // Avoid 127.0.0.x, which local programs use.
  return hostOf(address)
    .replace(/^\d+/, '127')
    .replace(/^127\.0\.0\./, '127.255.0.')
}

/** This node's gateway, which connects its machine and its LAN to the VMs. */
export class ServiceGateway<Vm extends NetworkedVm = NetworkedVm> implements AsyncDisposable {
  readonly #gateway: Gateway
  readonly #segment: ProxyArpSegment
  readonly #redirects: RedirectSegment
  readonly #redirectsOf = new Map<string, readonly GuestRedirect[]>()
  readonly #self: NodeId
  readonly #address: Ipv4Interface
  /** The passt segment, if this machine has no TAP interface in the VM subnet. */
  readonly #passt: PasstWay | undefined
  readonly #egress: OptionalPasst | undefined
  readonly #isAutomatic: boolean
  /** The gateway's address in the VM subnet, such as `10.77.0.1/24`. */
  readonly address: string
  /** The segment that forwards virtual IPs on the LAN to the VMs. */
  readonly virtualIps: SplicingSegment
  /** The path by which public clients reach the names and the VPN. */
  readonly edge: EdgePath
  /** The segment by which the VMs reach their own LAN addresses. */
  readonly hairpin: HairpinSegment
  /** The segment by which the devices of the VPN reach the VMs. */
  readonly tunnel: TunnelSegment
  /** The names that this gateway answers itself. */
  readonly names: NameTable = new NameTable((vm) => {
    const { network } = this.#served.get(vm) ?? {}
    return network && hostOf(network.address)
  })
  /** The private networks between the VMs. */
  readonly vlans: VlanSwitch = new VlanSwitch()
  /** The cards of VMs that this gateway holds on the LAN. */
  readonly lanDevices: LanDevices
  readonly #firewalls: GuestFirewalls
  #served: ReadonlyMap<string, Vm> = new Map()
  /** The sockets that `dial` has opened, with the names of their VMs. */
  readonly #dialled = new Map<Socket, string>()
  #gatewaysOf: ReadonlyMap<string, readonly NodeId[]> = new Map()
  #reached: ReadonlySet<NodeId> = new Set()
  /** The address conflict that keeps this node from serving VMs, if any. */
  #conflict: string | undefined
  readonly #logger: Logger
  readonly #offerDetails: ServiceGatewayDeps['offerDetails']

  /**
   * @throws {NotReadyError} neither a TAP interface nor passt is available; `fix` says what to do
   * @throws {ConflictError} another interface of this machine is in that subnet
   */
  constructor(
    given: Defaulted<ServiceGatewayDeps>,
    { self, address, isAutomatic, segmentationOffload }: ServiceGatewayInit,
  ) {
    const deps = withClock(given)
    this.#self = self
    this.#logger = deps.logger
    this.#offerDetails = deps.offerDetails
    this.#firewalls = new GuestFirewalls(deps, address)
    const parsed = parseIpv4Interface(address)
    if (parsed === undefined) throw new TypeError(`invalid gateway address: ${address}`)
    this.#address = parsed
    checkApart(address)
    const isAnswer = (guest: string, frame: Uint8Array): boolean =>
      this.#firewalls.at(guest)?.isAnswer(frame) ?? true
    const answerLocally = (question: Uint8Array, asker: string) =>
      answerWith(this.names.resolve, question, asker)
    const uplink = openUplink(deps, { address, isAnswer, answerLocally })
    const { segment, mac, readdress, passt, egress } = uplink
    this.#isAutomatic = isAutomatic ?? false
    this.#egress = egress
    this.#segment = segment
    this.#passt = passt
    const carries = (from: string, to: string): boolean => {
      if ([from, to].some((vm) => this.#served.get(vm)?.isIsolated)) return false
      const both = [this.#gatewaysOf.get(from) ?? [], this.#gatewaysOf.get(to) ?? []] as const
      return carriesBetween(this.#self, both, this.#reached)
    }
    this.address = address
    const edge = (this.edge = new EdgePath(deps))
    this.virtualIps = withVirtualIps(segment, { ...deps, edge }, { segmentationOffload })
    this.lanDevices = new LanDevices({ clock: deps.clock, virtualIps: this.virtualIps })
    this.tunnel = withTunnel(this.virtualIps, mac)
    this.hairpin = withHairpin(this.tunnel, mac)
    this.#redirects = withRedirects(this.hairpin, address)
    const logSilence =
      (event: string) =>
      (vm: string, { fencing, waitedMs }: GatewayTakeover) =>
        deps.logger.log('info', event, { vm, fencing, waitedMs: Math.round(waitedMs) })
    this.#gateway = createGateway(
      {
        ...deps,
        segment: { ...this.#redirects, send: (frames) => this.#redirects.send(readdress(frames)) },
        carries,
        vlans: this.vlans,
        lanDevices: this.lanDevices,
        firewallOf: (vm) => this.#firewalls.of(vm),
        booted: (vm) => this.#closeConnections(vm),
        resumed: logSilence('VM answers again'),
        rebooted: logSilence('VM answers after a boot'),
      },
      { vms: [], mac },
    )
  }

  /** The service offer that advertises this gateway. */
  get offer(): Offer {
    const traits = this.#traits
    return {
      service: GATEWAY_SERVICE,
      endpoints: [`/ip4/${hostOf(this.address)}/ipcidr/${this.#address.prefixLength}`],
      details: {
        ...this.#offerDetails?.(),
        ...(traits.length > 0 && { traits }),
        vmsMax: [`${VMS_MAX}`],
        subnets: clientSubnets(),
        ...(this.tunnel.subnet && { tunnel: [this.tunnel.subnet] }),
      },
    }
  }

  /** {@link offer} as other nodes decode it. */
  get asOffered(): GatewayOffer {
    return { node: this.#self, address: this.#address, ...traitsOf(this.#traits) }
  }

  get #traits(): string[] {
    return [
      ...(this.#isAutomatic ? ['automatic'] : []),
      ...((this.#passt ?? this.#egress?.passt) ? [] : ['no-passt']),
    ]
  }

  /** Reports a taken address, or a passt that fails beside a TAP interface. The VMs hide both. */
  get faults(): readonly Finding[] {
    if (this.#conflict) return [FINDINGS['gateway-conflict']({ problem: this.#conflict })]
    const problems = [...this.#served.values()].map(
      ({ network }) => network && this.#egress?.passt?.problemOf(network.mac),
    )
    const why = problems.find((one) => one !== undefined)
    return why === undefined ? [] : [FINDINGS['passt-failed']({ problem: why })]
  }

  async start(): Promise<void> {
    await this.#gateway.start()
  }

  /**
   * Serves the VMs that list this node as a gateway.
   * @param offers - the offers of all reachable gateways
   */
  serve(definitions: readonly Vm[], offers: readonly GatewayOffer[]): void {
    const self = { node: this.#self, address: this.#address }
    const conflict = conflictOf(self, offers, usedBy(definitions))
    if (conflict !== undefined && conflict !== this.#conflict) {
      this.#logger.log('error', 'gateway cannot serve VMs', { why: conflict })
    }
    this.#conflict = conflict
    this.#reached = new Set([this.#self, ...offers.map(({ node }) => node)])
    this.#gatewaysOf = new Map(definitions.map(({ name, gateways }) => [name, gateways]))
    // Only an earlier release can have created more than `VMS_MAX` VMs, and that is a finding.
    const served = definitions
      .filter(({ gateways }) => gateways.includes(this.#self) && conflict === undefined)
      .slice(0, VMS_MAX)
    const vms = served.flatMap(({ name: vm, network, sendMbitMax }) => {
      if (network === undefined) return []
      const limit = sendMbitMax === undefined ? {} : { limit: limitOf(sendMbitMax) }
      return [{ vm, mac: network.mac, addresses: [hostOf(network.address)], ...limit }]
    })
    this.#gateway.setVms(vms)
    const isNew = vms.some(({ vm }) => !this.#served.has(vm))
    this.#served = new Map(served.flatMap((vm) => (vm.network ? [[vm.name, vm]] : [])))
    this.#standInForRouters(
      new Set(served.flatMap(({ network }) => network?.router ?? [])),
      offers,
      isNew,
    )
    this.#firewalls.serve(served)
    this.#configurePasst(served)
  }

  /** The VMs that this gateway serves. */
  get guests(): readonly ServedGuest<Vm>[] {
    return [...this.#served.values()].flatMap((definition) => {
      const { name, network } = definition
      if (network === undefined) return []
      const [names, ports] = [this.names.of(name), this.#firewalls.publishedPortsOf(definition)]
      return { definition, address: hostOf(network.address), mac: network.mac, names, ports }
    })
  }

  serves(vm: string): boolean {
    return this.#served.has(vm)
  }

  /** Returns true if the VM's active host is connected. */
  reaches(vm: string): boolean {
    return this.#gateway.reaches(vm)
  }

  /**
   * True if there is a TAP interface, so that local programs reach VMs at their own addresses, also
   * over UDP.
   */
  get hasInterface(): boolean {
    return this.#passt === undefined
  }

  /** Opens the guest ports that are published on the LAN, given by VM name. */
  publish(ports: ReadonlyMap<string, readonly OpenPort[]>): void {
    this.#firewalls.publish(ports)
  }

  /** Replaces an owner's addresses that lead guests to local ports. Needs {@link hasInterface}. */
  redirect(redirects: readonly GuestRedirect[], owner = ''): void {
    const all = [...this.#redirectsOf.set(owner, redirects).values()].flat()
    this.#redirects.redirect(all)
    this.#firewalls.permit(all)
  }

  /** Replaces the names at the shared address. The firewalls admit each spliced connection. */
  splice(init: SplicingInit | undefined): void {
    const firewallAt = (address: string) => this.#firewalls.at(address)
    this.virtualIps.splicing.route(init && { ...init, firewallAt })
  }

  /**
   * Connects to any TCP port of a guest, including a private one. Returns undefined if this gateway
   * cannot reach the guest.
   */
  dial(vm: string, guest: number): Socket | undefined {
    const { network } = this.#served.get(vm) ?? {}
    const line = network && this.#passt?.lineTo(network.mac)
    if (network === undefined || (this.#passt && !line)) return undefined
    const { host, port } = line ?? { host: hostOf(network.address), port: guest }
    const socket = connect({ host, port, ...STREAM, keepAliveInitialDelay: GUEST_KEEP_ALIVE_MS })
    // The connection may fail before a caller that awaits has added its listener.
    this.#dialled.set(
      socket.on('error', () => {}),
      vm,
    )
    socket.once('close', () => this.#dialled.delete(socket))
    // On the next tick the socket has its local port, and none of its frames has been read yet.
    process.nextTick(() => {
      if (socket.localPort === undefined) return
      const ports = { own: socket.localPort, guest }
      for (const end of [line?.announce(ports), this.#firewalls.of(vm)?.admit(ports)]) {
        if (end) socket.once('close', end)
      }
    })
    return socket
  }

  /**
   * Allows a local UDP socket through a guest's firewall.
   * @returns a function that removes the rule
   */
  admitUdp(vm: string, ports: LeadPort): (() => void) | undefined {
    return this.#firewalls.of(vm)?.admit({ ...ports, protocol: 'udp' })
  }

  /**
   * Closes the connections to a guest that has rebooted. A client that only reads would wait
   * forever.
   */
  #closeConnections(vm: string): void {
    for (const [socket, to] of this.#dialled) {
      if (to === vm) socket.destroy(new Error(`${vm} has booted again`))
    }
  }

  #configurePasst(served: readonly NetworkedVm[]): void {
    const guestOf = ({ network, ports }: NetworkedVm) => {
      if (network === undefined) return []
      const { mac, address } = network
      return [{ mac, address: hostOf(address), reachedAt: loopbackOf(address), ports }]
    }
    this.#passt?.setGuests(served.flatMap(guestOf).map((guest) => ({ ...guest, hasLine: true })))
    const closed = served.filter(({ privatePorts }) => privatePorts).flatMap(guestOf)
    this.#egress?.poll()
    this.#egress?.passt?.setGuests(closed.map((guest) => ({ ...guest, ports: [] })))
  }

  /**
   * Does proxy ARP for routers that are gone, since each guest has one gateway as its default
   * route.
   */
  #standInForRouters(
    routers: ReadonlySet<string>,
    offers: readonly GatewayOffer[],
    hasNewVms: boolean,
  ): void {
    const own = formatIpv4(this.#address.host)
    if (hasNewVms && routers.has(own)) this.#segment.announce(own)
    const self = { node: this.#self, address: this.#address }
    this.#segment.standInFor(routersToProxy(self, routers, offers))
  }

  /**
   * Returns the loopback addresses at which local programs reach a VM, or why they cannot. It is
   * empty if they can use the VM's own address.
   */
  waysTo({ gateways, network, ports, privatePorts }: NetworkedVm): {
    reachedAt?: string[]
    unreachable?: string
  } {
    const address = parseIpv4Interface(network?.address ?? '')
    if (network === undefined || address === undefined) return {}
    if (!isSameNetwork(address, this.#address)) {
      return { unreachable: `it is not in the network ${formatIpv4Interface(this.#address)}` }
    }
    if (this.#conflict !== undefined) return { unreachable: this.#conflict }
    if (!gateways.includes(this.#self)) {
      return { unreachable: 'this node is about to become its gateway' }
    }
    if (this.#passt === undefined) return {}
    const unreachable =
      ports.length === 0 && !privatePorts
        ? 'it was made without --ports'
        : this.#passt.problemOf(network.mac)
    if (unreachable !== undefined) return { unreachable }
    if (ports.length === 0) return {}
    return { reachedAt: ports.map(({ own }) => `${loopbackOf(network.address)}:${own}`) }
  }

  /** Returns the known addresses and ports at which local programs reach a VM. */
  endpointsOf(vm: NetworkedVm): readonly string[] {
    const { reachedAt, unreachable } = this.waysTo(vm)
    if (vm.network === undefined || unreachable !== undefined) return []
    const host = hostOf(vm.network.address)
    return reachedAt ?? vm.ports.map(({ guest }) => `${host}:${guest}`)
  }

  /** Returns a VM's frame counters, or undefined if this gateway does not serve it. */
  stats(vm: string): GatewayVmStats | undefined {
    return this.#served.has(vm) ? this.#gateway.stats(vm) : undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#gateway.stop()
  }
}
