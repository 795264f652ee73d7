import { type Finding, isDrained, type NodeContext, type Offer } from '@mycelium/component'
import { type LanLink, type OpenPort, whyNoVirtualIp } from '@mycelium/gateway'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { formatIpv4 } from '@mycelium/interface/ipv4'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import type { PrimaryState } from '@mycelium/spores/component'
import { VM_TTL_MS } from '../../constants.ts'
import { CutOff } from '../../core/cut-off.ts'
import { DhcpSilence } from '../../core/dhcp-silence.ts'
import { isPublicAddress } from '../../core/links.ts'
import { namesOf } from '../../core/mdns.ts'
import {
  dhcpNameOf,
  NAME_ROUTER,
  type Pool,
  poolsOf,
  type Publication,
  type Route,
  slotOf,
} from '../../core/plan.ts'
import { eachPort, isLocal } from '../../core/ports.ts'
import { HTTPS_PORT, routerOf, routesOf } from '../../core/routes.ts'
import { hostOf } from '../../core/networked-vm.ts'
import type { ServiceGateway } from '../gateway/service-gateway.ts'
import { SettlingLoop } from '../settling-loop.ts'
import type { VmsView } from '../vms-view.ts'
import { type Duty, VirtualIpLease, type VirtualIpLeaseInit } from './virtual-ip-lease.ts'
import { bestLink, type ChosenLink, linksTo } from './link.ts'
import { type Ability, cutOffAt, gatewaysWith, offerOf } from './gateway-state.ts'
import { MachineWatches } from './machine-watches.ts'
import { ResponderSockets } from './responder-sockets.ts'
import { NameRouter, type Routed } from './name-router.ts'
import { type Relay, Relays } from './relays.ts'
import {
  outgoingRoutesOf,
  publishedPortsOf,
  type Resolved,
  type Served,
  type Slot,
  slotsOf,
  vmsOf,
} from './resolved-plan.ts'
import { SlotAddresses } from './slot-addresses.ts'
import type { DatedPlan } from './store.ts'

/** How long a gateway that can offer only its own ports waits for one that can hold virtual IPs. */
const DEFER_MS = 3_000
/** The longest time between passes, for a gateway that begins to serve a VM after a timeout. */
const REST_MS = 5_000

export interface LanDeps extends NodeContext, NodeLinks, PrimaryState {
  readonly vms: VmsView
}

interface Tried extends ChosenLink {
  readonly at: MonotonicMs
}

/** A virtual IP for whose lease this gateway competes. */
interface Contest {
  readonly init: VirtualIpLeaseInit
  readonly duty: Duty
}

/** Returns the mDNS names of a VM in this network. */
export function namesIn({ membership }: LanDeps, vm: string): readonly [string, string] {
  return namesOf(vm, membership.status().network?.name ?? '')
}

/**
 * A gateway's reconciler for the LAN. It derives virtual IPs, NAT rules and relays from the plan,
 * the VMs and its own interfaces.
 */
export class Publisher implements AsyncDisposable {
  readonly #deps: LanDeps
  readonly #gateway: ServiceGateway
  readonly #local: Relays
  readonly #router: NameRouter
  readonly #addresses: SlotAddresses
  readonly #machines: MachineWatches
  readonly #mdns: ResponderSockets
  /** The virtual IP leases, keyed by the JSON of their init. */
  readonly #addressLeases = new Map<string, VirtualIpLease>()
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  readonly #cutOff = new CutOff()
  readonly #silence = new DhcpSilence()
  /** The addresses from DHCP that this gateway holds or has held, by slot. */
  readonly #leased = new Map<string, string>()
  readonly #tried: { range?: Tried; dhcp?: Tried; own?: Tried } = {}
  #applied: Resolved = { plan: { publications: [] }, at: 0, all: [], routed: [] }
  #published = ''
  #shownToGuests = ''
  #wanted: DatedPlan | undefined
  readonly loop: SettlingLoop
  /** The write time of the plan that is in effect here. */
  planAt = 0
  offers: readonly Offer[] = []

  constructor(deps: LanDeps, gateway: ServiceGateway) {
    this.#deps = deps
    this.#gateway = gateway
    this.#local = new Relays(deps.clock)
    this.#router = new NameRouter(deps, gateway)
    this.#addresses = new SlotAddresses(deps)
    this.#machines = new MachineWatches(deps.links)
    this.#mdns = new ResponderSockets(deps.logger)
    this.loop = new SettlingLoop(deps, {
      name: 'LAN',
      dueAt: () => (this.#mustPoll ? 0 : deps.clock.now() + REST_MS),
      failureLevel: 'debug',
      signal: this.#stopped.signal,
    })
    this.#running = this.loop.run(() => this.#wanted && this.#reconcile(this.#wanted))
  }

  /** Sets the plan that is to take effect here. */
  want(plan: DatedPlan): void {
    this.#wanted = plan
    this.loop.changed()
  }

  /**
   * True while a relay is retried, or the plan has addresses on the LAN. Their failover depends on
   * the interfaces, whose changes raise no event in Node.
   */
  get #mustPoll(): boolean {
    return this.#local.problems.size > 0 || poolsOf(this.#applied.plan).length > 0
  }

  /** The problems with the ports that this machine opens without a lease, by VM. */
  get problems(): ReadonlyMap<string, string> {
    return this.#local.problems
  }

  /** One fault for all addresses for which no DHCP server answers, if there are any. */
  get faults(): readonly Finding[] {
    const { fault } = this.#silence
    return fault === undefined ? [] : [fault]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#running
    this.#local[Symbol.dispose]()
    await Promise.all([this.#hold([]), this.#addresses[Symbol.asyncDispose]()])
    await this.#router[Symbol.asyncDispose]()
  }

  async #reconcile(wanted: DatedPlan): Promise<void> {
    const { plan, at } = wanted
    const { definitions } = this.#deps.vms
    const defined = <Entry extends Publication | Route>(one: Entry) => {
      const definition = definitions.get(one.vm)
      return definition?.id === one.id ? [{ ...one, definition }] : []
    }
    const all = plan.publications.flatMap(defined)
    const resolved = { plan, at, all, routed: routesOf(plan).flatMap(defined) }
    this.#publish(resolved)
    this.#showToGuests(all)
    const here = all.filter(({ vm }) => this.#gateway.serves(vm))
    await this.#router.reconcile(resolved.routed)
    const own = plan.usesOwnAddresses && this.#try('own').link
    const relays = own ? this.#relaysAt(own, here, routerOf(plan) !== undefined) : []
    await this.#local.set([...here.flatMap((one) => this.#relaysOf(one)), ...relays])
    this.offers = []
    await this.#hold(this.#duties(resolved))
    this.planAt = at
    const requests = [...this.#addressLeases.values()].map(({ slot, dhcp, lacksAddress }) => ({
      name: dhcpNameOf(slot) ?? slot,
      hasLease: dhcp?.lease !== undefined,
      isUnanswered: dhcp?.unansweredOn !== undefined,
      lacksAddress,
    }))
    const usesDhcp = poolsOf(plan).includes('dhcp')
    this.#silence.update(usesDhcp ? requests : undefined, this.#deps.clock.now())
  }

  #publish(resolved: Resolved): void {
    const { at, all, routed } = resolved
    const key = [at, ...[...all, ...routed].map(({ id }) => id)].join()
    if (key === this.#published) return
    this.#applied = resolved
    this.#translate()
    // Loopback ports are open to the sockets of their relays alone. The gateway's address would
    // not do: pods and containers that this machine masquerades have it too.
    const openOf = ({ ports }: Served): OpenPort[] =>
      eachPort(ports.filter((one) => !isLocal(one))).map(({ protocol, guest }) => ({
        protocol,
        port: guest,
      }))
    const open = new Map(all.map((one) => [one.vm, openOf(one)]))
    for (const { vm } of routed)
      open.set(vm, [...(open.get(vm) ?? []), { protocol: 'tcp', port: HTTPS_PORT }])
    this.#gateway.publish(open)
    this.#published = key
    this.#deps.vms.own.firstPlan?.followed()
  }

  /** Lets guests resolve the names of published VMs, and reach their own LAN addresses. */
  #showToGuests(all: readonly Served[]): void {
    this.#addresses.follow(all.flatMap((one) => slotOf(one) ?? []))
    const found = all.flatMap((one) => {
      const address = this.#addresses.get(slotOf(one) ?? '') ?? one.address
      return address === undefined ? [] : [{ one, address }]
    })
    const key = [this.#published, ...found.map(({ one, address }) => one.vm + address)].join()
    if (key === this.#shownToGuests) return
    this.#gateway.hairpin.publish(
      found.flatMap(({ one, address }) => publishedPortsOf(one, address)),
    )
    this.#gateway.names.published = found.map(({ one, address }) => ({
      names: namesIn(this.#deps, one.vm),
      lanAddress: address,
      vmAddress: hostOf(one.definition.network?.address ?? ''),
      ports: eachPort(one.ports.filter((port) => !isLocal(port))),
    }))
    this.#shownToGuests = key
  }

  /**
   * Returns a VM's loopback relays or, given this machine's LAN address, its relays for the LAN.
   */
  #relaysOf({ vm, ports, definition }: Served, machine?: string): readonly Relay[] {
    const meant = eachPort(ports.filter((one) => isLocal(one) === (machine === undefined)))
    const host = hostOf(definition.network?.address ?? '')
    return meant.map((port) => {
      const { protocol, own, guest, address = machine ?? '' } = port
      const relay = { vm, protocol, address, own, to: { host, port: guest } }
      if (protocol === 'tcp') return { ...relay, dial: () => this.#gateway.dial(vm, guest) }
      if (!this.#gateway.hasInterface) return { ...relay, to: undefined }
      return { ...relay, admit: (from: number) => this.#gateway.admitUdp(vm, { own: from, guest }) }
    })
  }

  /** Returns the relays from this machine's address on a link. */
  #relaysAt({ address }: LanLink, published: readonly Served[], hasNames: boolean): Relay[] {
    // The other customers in a hoster's subnet must not reach names that are for the LAN.
    const machine = isPublicAddress(address) ? `${hostOf(address)}/32` : address
    return [
      ...published.flatMap((one) => this.#relaysOf(one, hostOf(address))),
      ...(hasNames
        ? this.#router.relaysAt(this.#applied.plan.usesOwnAddresses ? machine : address)
        : []),
    ]
  }

  /** Returns the virtual IPs for whose leases this gateway competes. It also updates `offers`. */
  #duties(resolved: Resolved): Contest[] {
    const { plan, at } = resolved
    const slots = slotsOf(resolved)
    const isUnreached = ({ vm, definition }: Served | Routed): boolean =>
      !definition.isStopped && this.#gateway.serves(vm) && !this.#gateway.reaches(vm)
    const cutOff = this.#cutOff.note(
      slots.filter((one) => vmsOf(one).some(isUnreached)).map(({ slot }) => slot),
      this.#deps.clock.now(),
    )
    const pools = new Map(poolsOf(plan).map((pool) => [pool, this.#try(pool)]))
    const abilities = new Map([...pools].map(([pool, tried]) => [pool, abilityOf(tried)]))
    const own = pools.get('own')?.link?.address
    this.offers = pools.size > 0 ? [offerOf(abilities, cutOff, own && hostOf(own))] : []
    return [...pools].flatMap(([pool, tried]) => {
      const inPool = slots.filter((one) => one.pool === pool)
      return this.#dutiesIn(pool, tried, inPool, at)
    })
  }

  #dutiesIn(pool: Pool, tried: Tried, slots: readonly Slot[], planAt: number): Contest[] {
    const { clock, directory, membership, workload } = this.#deps
    const isOut = (node: NodeId): boolean => isDrained(workload?.drainOf?.(node))
    const { links, link, why: whyPorts, at } = tried
    if (!link || (whyPorts && pool !== 'own' && clock.now() < at + DEFER_MS)) return []
    const equals = gatewaysWith(directory, pool, abilityOf(tried))
    const better = whyPorts ? gatewaysWith(directory, pool, 'address') : []
    const cutOffs = new Map(equals.map((node) => [node, cutOffAt(directory, node)]))
    return slots.flatMap((used): Contest[] => {
      const { slot, published } = used
      const vms = vmsOf(used)
      // One served VM is enough, so that a gateway keeps a shared address while it is being added
      // to another VM's gateways.
      if (vms.length > 0 && !vms.some(({ vm }) => this.#gateway.serves(vm))) return []
      if (vms.length === 0 && better.length > 0) return []
      if (vms.some(({ definition }) => better.some((node) => definition.gateways.includes(node))))
        return []
      const others = equals
        .filter((node) => node !== membership.node)
        .filter((node) => vms.every((one) => one.definition.gateways.includes(node)))
      const cutOff = others.map((node) => cutOffs.get(node) ?? [])
      if (this.#cutOff.yields(slot, cutOff)) return []
      const isHeir = (node: NodeId): boolean => !isOut(node) && !cutOffs.get(node)?.includes(slot)
      if (isOut(membership.node) && others.some(isHeir)) return []
      const isOwn = links.some((one) => hostOf(one.address) === slot)
      const names = this.#mdnsNamesOf(used)
      const init = { slot, link, whyPorts, isOwn }
      if (pool === 'own') return [{ init, duty: { planAt, ...this.#ownDuty(link, names) } }]
      const relays = whyPorts ? this.#relaysAt(link, published, used.routed !== undefined) : []
      return [{ init, duty: { planAt, names, relays } }]
    })
  }

  /** Every gateway opens the ports, so the holder only answers the names and reports problems. */
  #ownDuty({ address }: LanLink, names: Duty['names']): Omit<Duty, 'planAt'> {
    const unnamed = new Map([...names.keys()].map((vm) => [vm, []]))
    return {
      names: isPublicAddress(address) ? unnamed : names,
      relays: [],
      problems: [...this.problems].filter(([vm]) => names.has(vm) || vm === NAME_ROUTER),
    }
  }

  /** Returns the mDNS names at an address, by VM. The name of a published VM is never routed. */
  #mdnsNamesOf({ published, routed }: Slot): Duty['names'] {
    const names = new Map<string, readonly string[]>(
      published.map(({ vm }) => [vm, namesIn(this.#deps, vm)]),
    )
    if (routed === undefined) return names
    const taken = this.#applied.all.filter(slotOf).flatMap(({ vm }) => namesIn(this.#deps, vm))
    for (const { vm } of routed) if (!names.has(vm)) names.set(vm, [])
    const local = routed
      .flatMap((one) => one.names)
      .filter((name) => name.endsWith('.local') && !taken.includes(name))
    return local.length > 0 ? names.set(NAME_ROUTER, local) : names
  }

  /** Returns the interface for a pool. It is chosen again when the interfaces change. */
  #try(pool: Pool): Tried {
    const links = linksTo(pool).filter(({ address }) => address !== this.#gateway.address)
    const kind = typeof pool === 'string' ? pool : 'range'
    const before = this.#tried[kind]
    if (before && JSON.stringify(before.links) === JSON.stringify(links)) return before
    const whyNot = pool === 'own' ? () => 'lan range is own' : whyNoVirtualIp
    return (this.#tried[kind] = { ...bestLink(links, whyNot), at: this.#deps.clock.now() })
  }

  async #hold(contests: readonly Contest[]): Promise<void> {
    const wanted = new Map(contests.map((one) => [JSON.stringify(one.init), one]))
    const gone = [...this.#addressLeases].filter(([key]) => !wanted.has(key))
    for (const [key] of gone) this.#addressLeases.delete(key)
    const slots = new Set(slotsOf(this.#applied).map(({ slot }) => slot))
    await Promise.all(
      gone.map(([, one]) => one.stop(slots.has(one.slot) ? 'handed over' : 'unpublished')),
    )
    for (const slot of this.#leased.keys()) if (!slots.has(slot)) this.#leased.delete(slot)
    for (const [key, contest] of wanted) {
      const addressLease = this.#addressLeases.get(key) ?? this.#compete(contest)
      addressLease.duty = contest.duty
      this.#addressLeases.set(key, addressLease)
    }
  }

  #compete({ init, duty }: Contest): VirtualIpLease {
    const ttlMs = (): number => Math.max(VM_TTL_MS, this.#deps.vms.pair?.leaseTtlMs ?? 0)
    const assigned = (address: string): void => {
      const [name, before = address] = [dhcpNameOf(init.slot), this.#leased.get(init.slot)]
      if (before !== address) {
        this.#deps.logger.log('warn', 'address has changed', { name, before, address })
      }
      // The server may have given away the address of a lease that has ended.
      for (const [slot, other] of this.#leased) if (other === address) this.#leased.delete(slot)
      this.#leased.set(init.slot, address)
      this.#translate()
    }
    const { virtualIps } = this.#gateway
    const reaches = (vm: string): boolean => this.#gateway.reaches(vm)
    const contest = { self: this.#deps.membership.node, machines: this.#machines, ttlMs }
    const deps = { ...this.#deps, ...contest, virtualIps, assigned, reaches, mdns: this.#mdns }
    return new VirtualIpLease(deps, init, duty)
  }

  /** Sets the NAT rules and the spliced names. */
  #translate(): void {
    const { plan, all, routed } = this.#applied
    // Without a rule, this gateway would forward the guest's replies untranslated. An address
    // that is not known here is therefore replaced by one that no gateway can hold.
    const addressOf = (one: Publication | undefined, index: number): string =>
      one?.address ?? (one && this.#leased.get(slotOf(one) ?? '')) ?? formatIpv4(index)
    this.#router.route(plan, routed, addressOf(routerOf(plan), all.length))
    const rules = all.map((one, index) => {
      const address = slotOf(one) && addressOf(one, index)
      return { ports: publishedPortsOf(one, address), outgoing: outgoingRoutesOf(one, address) }
    })
    this.#gateway.virtualIps.publish(
      rules.flatMap(({ ports }) => ports),
      rules.flatMap(({ outgoing }) => outgoing),
    )
  }
}

function abilityOf({ link, why }: Tried): Ability {
  if (link === undefined) return 'none'
  return why === undefined ? 'address' : 'ports'
}
