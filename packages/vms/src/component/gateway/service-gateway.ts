import { connect, type Socket } from 'node:net'
import type { KnownOffer, Offer } from '@mycelium/component'
import {
  createGateway,
  type DoorSegment,
  Firewall,
  type Gateway,
  type GatewayVmStats,
  type LeadPort,
  type OpenPort,
  type PasstWay,
  type RateLimit,
  type StandInSegment,
  VMS_MAX,
  withDoors,
} from '@mycelium/gateway'
import type { BulkChannelProvider, Clock, Logger, NodeId } from '@mycelium/interface'
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { knowsNewVms, READS_DEFINITIONS } from '../abilities.ts'
import { GATEWAY_SERVICE } from '../../constants.ts'
import type { CommandResult } from '../commands.ts'
import {
  formatIpv4Interface,
  type Ipv4Interface,
  isSameNetwork,
  parseIpv4Interface,
} from '../../core/ipv4.ts'
import type { GatewayOffer } from '../../core/plan-vm-network.ts'
import { carriesBetween, conflictOf, routersToStandInFor } from '../../core/vm-gateways.ts'
import { hostOf, usedBy, type VmDefinition } from '../definition.ts'
import { STREAM } from '../lan/relays.ts'
import type { OptionalPasst } from './optional-passt.ts'
import { checkApart, openUplink } from './uplink.ts'

/** How the registry has the network that one leads to. */
const ENDPOINT = /^\/ip4\/([\d.]+)\/ipcidr\/(\d{1,2})$/

/** Two of the largest frames. */
const BURST_BYTES_MIN = 20_000

export interface ServiceGatewayDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** From hosts on this machine and on others. */
  readonly channels: BulkChannelProvider
}

/** @param offersOf - what nodes say that offer a service */
export function gatewaysIn(
  offersOf: (service: string) => readonly KnownOffer[],
): readonly GatewayOffer[] {
  return offersOf(GATEWAY_SERVICE).flatMap(({ node, endpoints: [endpoint = ''], details }) => {
    const [, host, prefixLength] = ENDPOINT.exec(endpoint) ?? []
    const address = parseIpv4Interface(`${host}/${prefixLength}`)
    if (address === undefined) return []
    return [
      {
        node,
        address,
        ...(!knowsNewVms(details) && { isOld: true }),
        ...traitsOf(details?.['traits']),
      },
    ]
  })
}

function traitsOf(traits: readonly string[] = []): Partial<GatewayOffer> {
  return {
    ...(traits.includes('automatic') && { isAutomatic: true }),
    ...(traits.includes('no-passt') && { lacksPasst: true }),
  }
}

/** At once it may send what is allowed for a tenth of a second. */
function limitOf(megabitsPerSecond: number): RateLimit {
  const bytesPerSecond = megabitsPerSecond * 125_000
  return { bytesPerSecond, burstBytes: Math.max(bytesPerSecond / 10, BURST_BYTES_MIN) }
}

/** In the loopback network: each VM has one of its own, so that all can serve the same port. */
function loopbackOf(address: string): string {
  // 127.0.0 is that of programs which mean this machine.
  return hostOf(address)
    .replace(/^\d+/, '127')
    .replace(/^127\.0\.0\./, '127.255.0.')
}

/** This machine's way to the VMs. */
export class ServiceGateway implements AsyncDisposable {
  readonly #gateway: Gateway
  readonly #segment: StandInSegment
  readonly #self: NodeId
  readonly #address: Ipv4Interface
  /** Where this machine has no interface in their network. */
  readonly #passt: PasstWay | undefined
  readonly #wayOut: OptionalPasst | undefined
  readonly #isAutomatic: boolean
  /** Its own among the VMs, as `10.77.0.1/24`. */
  readonly address: string
  /** The ways from the house to its VMs. */
  readonly doors: DoorSegment
  #published: ReadonlyMap<string, readonly OpenPort[]> = new Map()
  #served: ReadonlyMap<string, VmDefinition> = new Map()
  /** By the address of their VM. */
  #firewalls = new Map<string, Firewall>()
  /** With their VMs. */
  readonly #dialled = new Map<Socket, string>()
  #gatewaysOf: ReadonlyMap<string, readonly NodeId[]> = new Map()
  #reached: ReadonlySet<NodeId> = new Set()
  /** Why this node cannot lead to VMs. */
  #conflict: string | undefined
  readonly #logger: Logger

  /**
   * @throws {NotReadyError} the system gives neither an interface nor ports; `fix` says what to do
   * @throws {ConflictError} this machine is in that network by another interface
   */
  constructor(
    deps: ServiceGatewayDeps,
    {
      self,
      address,
      isAutomatic,
    }: { readonly self: NodeId; readonly address: string; readonly isAutomatic?: boolean },
  ) {
    this.#self = self
    this.#logger = deps.logger
    const parsed = parseIpv4Interface(address)
    if (parsed === undefined) throw new TypeError(`no address of a machine: ${address}`)
    this.#address = parsed
    checkApart(address)
    const { prefixLength } = parsed
    const isAnswer = (guest: string, frame: Uint8Array): boolean =>
      this.#firewalls.get(`${guest}/${prefixLength}`)?.isAnswer(frame) ?? true
    const { segment, passt, wayOut } = openUplink(deps, { address, isAnswer })
    this.#isAutomatic = isAutomatic ?? false
    this.#wayOut = wayOut
    this.#segment = segment
    this.#passt = passt
    const carries = (from: string, to: string): boolean => {
      const both = [this.#gatewaysOf.get(from) ?? [], this.#gatewaysOf.get(to) ?? []] as const
      return carriesBetween(this.#self, both, this.#reached)
    }
    this.address = address
    this.doors = withDoors(segment, deps)
    this.#gateway = createGateway(
      {
        ...deps,
        segment: this.doors,
        carries,
        firewallOf: (vm) => this.#firewallOf(vm),
        booted: (vm) => this.#hangUp(vm),
      },
      { vms: [] },
    )
  }

  /** For the registry. */
  get offer(): Offer {
    const traits = this.#traits
    return {
      service: GATEWAY_SERVICE,
      endpoints: [`/ip4/${hostOf(this.address)}/ipcidr/${this.#address.prefixLength}`],
      details: { ...READS_DEFINITIONS, ...(traits.length > 0 && { traits }) },
    }
  }

  /** As others read {@link offer}. */
  get asOffered(): GatewayOffer {
    return { node: this.#self, address: this.#address, ...traitsOf(this.#traits) }
  }

  get #traits(): string[] {
    return [
      ...(this.#isAutomatic ? ['automatic'] : []),
      ...((this.#passt ?? this.#wayOut?.passt) ? [] : ['no-passt']),
    ]
  }

  async start(): Promise<void> {
    await this.#gateway.start()
  }

  /** @param offers - of all who are reached and lead to VMs */
  serve(definitions: readonly VmDefinition[], offers: readonly GatewayOffer[]): void {
    const self = { node: this.#self, address: this.#address }
    const conflict = conflictOf(self, offers, usedBy(definitions))
    if (conflict !== undefined && conflict !== this.#conflict) {
      this.#logger.log('error', 'leads to no VMs', { why: conflict })
    }
    this.#conflict = conflict
    this.#reached = new Set([this.#self, ...offers.map(({ node }) => node)])
    this.#gatewaysOf = new Map(definitions.map(({ name, gateways }) => [name, gateways]))
    // It takes no more.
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
    this.#beRouter(new Set(served.flatMap(({ network }) => network?.router ?? [])), offers, isNew)
    this.#guard(served)
    this.#leadByPasst(served)
  }

  serves(vm: string): boolean {
    return this.#served.has(vm)
  }

  /** Whether the host that runs a VM is connected. */
  reaches(vm: string): boolean {
    return this.#gateway.reaches(vm)
  }

  /** Programs of this machine reach VMs at their own addresses, by UDP too. */
  get hasInterface(): boolean {
    return this.#passt === undefined
  }

  /** Ports of guests that the house has published, by VM. */
  publish(ports: ReadonlyMap<string, readonly OpenPort[]>): void {
    this.#published = ports
    this.#guard([...this.#served.values()])
  }

  /** Connects to any TCP port of a guest, a private one too. Nothing: it does not lead there. */
  dial(vm: string, guest: number): Socket | undefined {
    const { network } = this.#served.get(vm) ?? {}
    const line = network && this.#passt?.lineTo(network.mac)
    if (network === undefined || (this.#passt && !line)) return undefined
    const { host, port } = line ?? { host: hostOf(network.address), port: guest }
    const socket = connect({ host, port, ...STREAM })
    this.#dialled.set(socket, vm)
    socket.once('close', () => this.#dialled.delete(socket))
    // By then it has its port, and none of its frames was read yet.
    process.nextTick(() => {
      if (socket.localPort === undefined) return
      const ports = { own: socket.localPort, guest }
      for (const end of [line?.announce(ports), this.#firewallOf(vm)?.admit(ports)]) {
        if (end) socket.once('close', end)
      }
    })
    return socket
  }

  /** Lets a UDP socket of this machine reach a port of a closed guest. @returns ends that */
  admitUdp(vm: string, ports: LeadPort): (() => void) | undefined {
    return this.#firewallOf(vm)?.admit({ ...ports, protocol: 'udp' })
  }

  /** Who only listens would wait for ever. */
  #hangUp(vm: string): void {
    for (const [socket, to] of this.#dialled) {
      if (to === vm) socket.destroy(new Error(`${vm} has booted again`))
    }
  }

  #firewallOf(vm: string): Firewall | undefined {
    return this.#firewalls.get(this.#served.get(vm)?.network?.address ?? '')
  }

  /** VMs with private ports are closed, but for those that were given or are published. */
  #guard(served: readonly VmDefinition[]): void {
    const before = this.#firewalls
    this.#firewalls = new Map()
    for (const { name, network, ports, privatePorts } of served) {
      if (network === undefined || privatePorts === undefined) continue
      const firewall =
        before.get(network.address) ??
        new Firewall({ guest: network.address, gateway: this.address })
      const given = ports.map(({ guest }): OpenPort => ({ protocol: 'tcp', port: guest }))
      const all = [...given, ...(this.#published.get(name) ?? [])]
      firewall.open(
        all.filter(({ protocol, port }) => protocol === 'udp' || !privatePorts.includes(port)),
      )
      this.#firewalls.set(network.address, firewall)
    }
  }

  #leadByPasst(served: readonly VmDefinition[]): void {
    const guestOf = ({ network, ports }: VmDefinition) => {
      if (network === undefined) return []
      const { mac, address } = network
      return [{ mac, address: hostOf(address), reachedAt: loopbackOf(address), ports }]
    }
    this.#passt?.setGuests(served.flatMap(guestOf).map((guest) => ({ ...guest, hasLine: true })))
    const closed = served.filter(({ privatePorts }) => privatePorts).flatMap(guestOf)
    this.#wayOut?.poll()
    this.#wayOut?.passt?.setGuests(closed.map((guest) => ({ ...guest, ports: [] })))
  }

  /** A guest sends what is for the world to the address of one gateway, which may be gone. */
  #beRouter(
    routers: ReadonlySet<string>,
    offers: readonly GatewayOffer[],
    hasNewVms: boolean,
  ): void {
    const own = formatIpv4(this.#address.host)
    if (hasNewVms && routers.has(own)) this.#segment.announce(own)
    const self = { node: this.#self, address: this.#address }
    this.#segment.standInFor(routersToStandInFor(self, routers, offers))
  }

  /** How programs of this machine reach a VM where they cannot use its own address. */
  waysTo({
    gateways,
    network,
    ports,
    privatePorts,
  }: VmDefinition): Pick<CommandResult<'vm.show'>['vm'], 'reachedAt' | 'unreachable'> {
    const address = parseIpv4Interface(network?.address ?? '')
    if (network === undefined || address === undefined) return {}
    if (!isSameNetwork(address, this.#address)) {
      return { unreachable: `it is not in the network ${formatIpv4Interface(this.#address)}` }
    }
    if (this.#conflict !== undefined) return { unreachable: this.#conflict }
    if (!gateways.includes(this.#self)) {
      return { unreachable: 'this node leads there in a moment' }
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

  /** Where programs of this machine reach a VM, with its ports, as far as those are known. */
  endpointsOf(vm: VmDefinition): readonly string[] {
    const { reachedAt, unreachable } = this.waysTo(vm)
    if (vm.network === undefined || unreachable !== undefined) return []
    const host = hostOf(vm.network.address)
    return reachedAt ?? vm.ports.map(({ guest }) => `${host}:${guest}`)
  }

  /** What it let out of a VM, and what a failover has undone; nothing if it does not lead there. */
  stats(vm: string): GatewayVmStats | undefined {
    return this.#served.has(vm) ? this.#gateway.stats(vm) : undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#gateway.stop()
  }
}
