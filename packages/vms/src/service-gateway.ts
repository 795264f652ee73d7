import { networkInterfaces } from 'node:os'
import { ConflictError, type KnownOffer, NotReadyError, type Offer } from '@mycelium/component'
import {
  createGateway,
  type DoorSegment,
  type Gateway,
  type GatewayVmStats,
  hasPasst,
  openPasst,
  openTap,
  PasstMissingError,
  type PasstSegment,
  type RateLimit,
  type StandInSegment,
  TapError,
  VMS_MAX,
  withDoors,
  withNames,
  withStandIn,
} from '@mycelium/gateway'
import type { BulkChannelProvider, Clock, Logger, NodeId } from '@mycelium/interface'
import { knowsNewVms, READS_DEFINITIONS } from './abilities.ts'
import type { CommandResult } from './commands.ts'
import { passtPorts } from './core/house/passt-ports.ts'
import type { Port } from './core/house/ports.ts'
import {
  formatIpv4,
  formatIpv4Interface,
  type Ipv4Interface,
  isOverlapping,
  isSameNetwork,
  parseIpv4Interface,
} from './core/ipv4.ts'
import type { GatewayOffer } from './core/plan-vm-network.ts'
import { carriesBetween, conflictOf, routersToStandInFor } from './core/vm-gateways.ts'
import { hostOf, macOf, usedBy, type VmDefinition } from './definition.ts'

/** Under this name the registry has the nodes that lead to VMs. */
const GATEWAY_SERVICE = 'mycelium-gateway'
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
    return [{ node, address, ...(!knowsNewVms(details) && { isOld: true }) }]
  })
}

/**
 * Packets for others would go to the VMs.
 *
 * @throws {ConflictError} this machine has an interface in that network
 */
export function checkApart(text: string): void {
  const address = parseIpv4Interface(text)
  for (const [name, addresses = []] of Object.entries(networkInterfaces())) {
    for (const { cidr } of addresses) {
      const other = parseIpv4Interface(cidr ?? '')
      if (!address || !other || !isOverlapping(address, other)) continue
      throw new ConflictError(
        `the gateway's network ${text} is also that of ${name}, ${cidr}: take another`,
      )
    }
  }
}

/**
 * Whether this machine could have a way to VMs.
 *
 * @throws {NotReadyError} it gives neither an interface nor ports; `fix` says what to do
 */
export function checkWay(): void {
  try {
    openTap().close()
  } catch (error) {
    if (!(error instanceof TapError)) throw error
    if (!hasPasst()) throw noWay(error)
  }
}

function noWay(cause: TapError): NotReadyError {
  const fix = `${cause.fix}, or install passt: sudo apt-get install passt`
  return new NotReadyError(`there is no way from here to VMs: ${cause.reason}`, { fix, cause })
}

/** At once it may send what is allowed for a tenth of a second. */
function limitOf(megabitsPerSecond: number): RateLimit {
  const bytesPerSecond = megabitsPerSecond * 125_000
  return { bytesPerSecond, burstBytes: Math.max(bytesPerSecond / 10, BURST_BYTES_MIN) }
}

/**
 * An interface of this machine, or where the system gives none ports of it.
 *
 * @throws {NotReadyError} neither can be had
 */
function openWay(
  deps: Pick<ServiceGatewayDeps, 'clock' | 'logger'>,
  address: string,
): { readonly segment: StandInSegment; readonly passt?: PasstSegment } {
  try {
    const tap = openTap({ address })
    const [{ mac } = { mac: '' }] = networkInterfaces()[tap.name] ?? []
    return { segment: withNames(withStandIn(tap, mac), { mac, address: hostOf(address) }) }
  } catch (error) {
    if (!(error instanceof TapError)) throw error
    try {
      const mac = macOf(hostOf(address))
      const passt = openPasst(deps, { address, mac })
      deps.logger.log('info', 'VMs are reached by ports of this machine', { why: error.message })
      const segment = withNames(withStandIn(passt, mac), { mac, address: hostOf(address) })
      return { segment, passt }
    } catch (missing) {
      if (!(missing instanceof PasstMissingError)) throw missing
      throw noWay(error)
    }
  }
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
  readonly #passt: PasstSegment | undefined
  /** For the registry. */
  readonly offer: Offer
  /** Its own among the VMs, as `10.77.0.1/24`. */
  readonly address: string
  /** The ways from the house to its VMs. */
  readonly doors: DoorSegment
  #wantedPorts: ReadonlyMap<string, readonly number[]> = new Map()
  #served: ReadonlySet<string> = new Set()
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
    { self, address }: { readonly self: NodeId; readonly address: string },
  ) {
    this.#self = self
    this.#logger = deps.logger
    const parsed = parseIpv4Interface(address)
    if (parsed === undefined) throw new TypeError(`no address of a machine: ${address}`)
    this.#address = parsed
    checkApart(address)
    const [host, prefixLength] = address.split('/')
    const endpoints = [`/ip4/${host}/ipcidr/${prefixLength}`]
    this.offer = { service: GATEWAY_SERVICE, endpoints, details: READS_DEFINITIONS }
    const { segment, passt } = openWay(deps, address)
    this.#segment = segment
    this.#passt = passt
    const carries = (from: string, to: string): boolean => {
      const both = [this.#gatewaysOf.get(from) ?? [], this.#gatewaysOf.get(to) ?? []] as const
      return carriesBetween(this.#self, both, this.#reached)
    }
    this.address = address
    this.doors = withDoors(segment, deps)
    this.#gateway = createGateway({ ...deps, segment: this.doors, carries }, { vms: [] })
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
    this.#served = new Set(vms.map(({ vm }) => vm))
    this.#beRouter(new Set(served.flatMap(({ network }) => network?.router ?? [])), offers, isNew)
    this.#passt?.setGuests(
      served.flatMap(({ name, network, ports: made }) => {
        if (network === undefined) return []
        const { mac, address } = network
        const ports = passtPorts(made, this.#wantedPorts.get(name))
        return [{ mac, address: hostOf(address), reachedAt: loopbackOf(address), ports }]
      }),
    )
  }

  serves(vm: string): boolean {
    return this.#served.has(vm)
  }

  /** TCP ports of guests, by VM, that this machine is to reach even by passt. */
  wantPorts(ports: ReadonlyMap<string, readonly number[]>): void {
    this.#wantedPorts = ports
  }

  /** Where this machine reaches a port of a guest; nothing: passt does not lead there. */
  targetsOf({
    name,
    network,
    ports,
  }: VmDefinition): (port: Port) => { host: string; port: number } | undefined {
    const address = network?.address ?? ''
    if (this.#passt === undefined) return ({ guest }) => ({ host: hostOf(address), port: guest })
    const led = new Map(
      passtPorts(ports, this.#wantedPorts.get(name)).map(({ guest, own }) => [guest, own]),
    )
    return ({ protocol, guest }) => {
      const port = protocol === 'tcp' ? led.get(guest) : undefined
      return port === undefined ? undefined : { host: loopbackOf(address), port }
    }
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
      ports.length === 0 ? 'it was made without --ports' : this.#passt.problemOf(network.mac)
    if (unreachable !== undefined) return { unreachable }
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
