import { networkInterfaces } from 'node:os'
import { type Finding, isDrained, type Offer } from '@mycelium/component'
import { whyNoVirtualIp } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { VM_TTL_MS } from '../../constants.ts'
import { CutOff } from '../../core/cut-off.ts'
import type { NetworkedVm } from '../../core/networked-vm.ts'
import { type LanPlan, poolsOf } from '../../core/plan.ts'
import { hostsIn, leasedSlotsOf, staticAddressesOf } from '../../core/reserved-addresses.ts'
import type { ServiceGateway } from '../gateway/service-gateway.ts'
import { bestLink, type ChosenLink, linksTo } from '../lan/link.ts'
import { MachineWatches } from '../lan/machine-watches.ts'
import type { LanDeps } from '../lan/publisher.ts'
import { SlotAddresses } from '../lan/slot-addresses.ts'
import { StoredPlan } from '../lan/store.ts'
import { SettlingLoop } from '../settling-loop.ts'
import { DeviceLease, type DeviceLeaseInit } from './device-lease.ts'
import { FINDINGS } from './findings.ts'
import { ableAmong, deviceOfferOf, deviceOffersIn, type KnownDeviceOffer } from './offers.ts'

/** The longest time between passes. A change of the machine's interfaces raises no event. */
const REST_MS = 5_000

/** Decides for which cards on the LAN a gateway competes, and which addresses they may not use. */
export class DeviceReconciler implements AsyncDisposable {
  readonly #deps: LanDeps
  readonly #gateway: ServiceGateway
  readonly #stored: StoredPlan
  readonly #following: AsyncDisposable
  readonly #addresses: SlotAddresses
  readonly #machines: MachineWatches
  readonly #cutOff = new CutOff()
  /** The leases, keyed by the JSON of their init. */
  readonly #leases = new Map<string, DeviceLease>()
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  #plan: LanPlan | undefined
  #chosen: ChosenLink | undefined
  readonly loop: SettlingLoop
  offers: readonly Offer[] = []
  faults: readonly Finding[] = []

  constructor(deps: LanDeps, gateway: ServiceGateway) {
    this.#deps = deps
    this.#gateway = gateway
    this.#machines = new MachineWatches(deps.links)
    this.loop = new SettlingLoop(deps, {
      name: 'LAN devices',
      dueAt: () => deps.clock.now() + REST_MS,
      failureLevel: 'debug',
      signal: this.#stopped.signal,
    })
    this.#addresses = new SlotAddresses(deps, () => this.loop.wake())
    this.#stored = new StoredPlan(deps)
    this.#following = this.#stored.follow(({ plan }) => {
      this.#plan = plan
      this.loop.changed()
    })
    this.#running = this.loop.run(() => this.#reconcile())
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#running
    await this.#hold([])
    await Promise.all([this.#following, this.#addresses].map((one) => one[Symbol.asyncDispose]()))
  }

  async #reconcile(): Promise<void> {
    const { clock, directory, membership, vms } = this.#deps
    if (this.#plan === undefined) {
      const { plan } = await this.#stored.read({ signal: this.#stopped.signal })
      this.#plan ??= plan
    }
    const served = vms.definitions.all.filter(
      ({ name, lanMac, isIsolated }) => lanMac && !isIsolated && this.#gateway.serves(name),
    )
    const { link, why = link ? undefined : 'it is not on the LAN' } = this.#choose(this.#plan)
    const unreached = served.flatMap(({ name, isStopped }) =>
      isStopped || this.#gateway.reaches(name) ? [] : name,
    )
    const cutOff = this.#cutOff.note(unreached, clock.now())
    const addresses = addressesOf(link?.name)
    this.offers = [deviceOfferOf({ why, cutOff, addresses })]
    const others = deviceOffersIn(directory).filter(({ node }) => node !== membership.node)
    this.#reserve(this.#plan, [...addresses, ...others.flatMap((one) => one.addresses)])
    const unheld = served.filter(({ gateways }) => ableAmong(others, gateways).length === 0)
    const names = unheld.map(({ name }) => name).join(', ')
    this.faults = why && names ? [FINDINGS['lan-device-unheld']({ names, why })] : []
    const wanted = served.flatMap((one) => {
      const { name: vm, lanMac: mac, privatePorts: closedPorts = [] } = one
      return link && mac && !why && !this.#yields(one, others) ? { vm, mac, link, closedPorts } : []
    })
    await this.#hold(wanted)
  }

  /** Returns the interface on the LAN of the virtual IPs, or on the one that DHCP would use. */
  #choose(plan: LanPlan): ChosenLink {
    const [pool = 'dhcp'] = poolsOf(plan)
    if (pool === 'own') return { links: [], why: 'lan range is own' }
    const links = linksTo(pool).filter(({ address }) => address !== this.#gateway.address)
    if (this.#chosen && JSON.stringify(this.#chosen.links) === JSON.stringify(links))
      return this.#chosen
    return (this.#chosen = bestLink(links, whyNoVirtualIp))
  }

  #reserve(plan: LanPlan, ofGateways: readonly string[]): void {
    const { directory, members } = this.#deps
    const { address: vmSubnet, tunnel, lanDevices } = this.#gateway
    const slots = leasedSlotsOf(plan)
    this.#addresses.follow(slots)
    const announced = members().flatMap(
      ({ node }) => directory.node(node as NodeId)?.addresses ?? [],
    )
    lanDevices.reserve([
      ...hostsIn([...announced, ...ofGateways]),
      ...staticAddressesOf(plan),
      ...slots.flatMap((slot) => this.#addresses.get(slot) ?? []),
      ...[vmSubnet, tunnel.subnet ?? []].flat(),
    ])
  }

  /** Returns true if this gateway is cut off from the VM or drained, and another is neither. */
  #yields({ name, gateways }: NetworkedVm, offers: readonly KnownDeviceOffer[]): boolean {
    const { membership, workload } = this.#deps
    const isOut = (node: NodeId): boolean => isDrained(workload?.drainOf?.(node))
    const reaching = ableAmong(offers, gateways).filter(({ cutOff }) => !cutOff.includes(name))
    if (this.#cutOff.isLong(name)) return reaching.length > 0
    return isOut(membership.node) && reaching.some(({ node }) => !isOut(node))
  }

  async #hold(inits: readonly DeviceLeaseInit[]): Promise<void> {
    const { clock, logger, leases, membership, vms } = this.#deps
    const wanted = new Map(inits.map((init) => [JSON.stringify(init), init]))
    const gone = [...this.#leases].filter(([key]) => !wanted.has(key))
    for (const [key] of gone) this.#leases.delete(key)
    await Promise.all(gone.map(([, lease]) => lease.stop()))
    const deps = {
      ...{ clock, logger, leases, self: membership.node, machines: this.#machines },
      lanDevices: this.#gateway.lanDevices,
      ttlMs: () => Math.max(VM_TTL_MS, vms.pair?.leaseTtlMs ?? 0),
      reaches: (vm: string) => this.#gateway.reaches(vm),
    }
    for (const [key, init] of wanted)
      if (!this.#leases.has(key)) this.#leases.set(key, new DeviceLease(deps, init))
  }
}

/** Returns the addresses of an interface as multiaddrs. */
function addressesOf(name: string | undefined): string[] {
  return Object.entries(networkInterfaces()).flatMap(([label, addresses = []]) =>
    label.replace(/:.*/, '') === name
      ? addresses.map(({ family, address }) => `/ip${family.at(-1)}/${address}`)
      : [],
  )
}
