import { type NodeContext, type Offer, ReconcileLoop } from '@mycelium/component'
import { type LanLink, type OpenPort, type PublishedPort, whyNoVirtualIp } from '@mycelium/gateway'
import type { MonotonicMs } from '@mycelium/interface'
import type { PrimaryState } from '@mycelium/spores/component'
import { VM_TTL_MS } from '../commands.ts'
import { CutOff } from '../../core/lan/cut-off.ts'
import { namesOf } from '../../core/lan/mdns.ts'
import type { AddressRange, Publication } from '../../core/lan/plan.ts'
import { eachPort, isLocal } from '../../core/lan/ports.ts'
import { hostOf, type VmDefinition } from '../definition.ts'
import type { ServiceGateway } from '../gateway/service-gateway.ts'
import type { VmManager } from '../vm-manager.ts'
import {
  type Duty,
  VirtualIpLease,
  type VirtualIpLeaseInit,
  POLL_INTERVAL_MS,
} from './virtual-ip-lease.ts'
import { linksTo } from './link.ts'
import { cutOffAt, gatewaysWith, offerOf } from './gateway-state.ts'
import { type Relay, Relays } from './relays.ts'
import type { DatedPlan } from './store.ts'

/** How long a gateway that can offer only its own ports waits for one that can hold virtual IPs. */
const DEFER_MS = 3_000

export interface LanDeps extends NodeContext, PrimaryState {
  readonly vms: VmManager
}

interface Served extends Publication {
  readonly definition: VmDefinition
}

/** The best of the LAN interfaces, and why it cannot carry a virtual IP, if it cannot. */
interface Tried {
  readonly key: string
  readonly at: MonotonicMs
  readonly link?: LanLink
  readonly why?: string | undefined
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
  /** The virtual IP leases, keyed by the JSON of their init. */
  readonly #addressLeases = new Map<string, VirtualIpLease>()
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  readonly #cutOff = new CutOff()
  #published = ''
  #tried: Tried | undefined
  wanted: DatedPlan | undefined
  /** The write time of the plan that is in effect here. */
  planAt = 0
  offers: readonly Offer[] = []

  constructor(deps: LanDeps, gateway: ServiceGateway) {
    this.#deps = deps
    this.#gateway = gateway
    this.#local = new Relays(deps.clock)
    this.#running = new ReconcileLoop(deps, {
      name: 'LAN',
      intervalMs: POLL_INTERVAL_MS,
      failureLevel: 'debug',
      signal: this.#stopped.signal,
    }).run(() => this.wanted && this.#reconcile(this.wanted))
  }

  /** The problems with ports on this machine's loopback, by VM. */
  get problems(): ReadonlyMap<string, string> {
    return this.#local.problems
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#running
    this.#local[Symbol.dispose]()
    await this.#hold([])
  }

  async #reconcile({ plan: { range, publications }, at }: DatedPlan): Promise<void> {
    const { definitions } = this.#deps.vms
    const all = publications.flatMap((one): Served[] => {
      const definition = definitions.get(one.vm)
      return definition?.id === one.id ? [{ ...one, definition }] : []
    })
    this.#publish(all, at)
    const here = all.filter(({ vm }) => this.#gateway.serves(vm))
    await this.#local.set(here.flatMap((one) => this.#relaysOf(one)))
    this.offers = []
    await this.#hold(range ? this.#duties(range, all, at) : [])
    this.planAt = at
  }

  #publish(all: readonly Served[], at: number): void {
    const key = [at, ...all.map(({ id }) => id)].join()
    if (key === this.#published) return
    this.#gateway.virtualIps.publish(all.flatMap(publishedPortsOf))
    // Loopback ports are open to the sockets of their relays alone. The gateway's address would
    // not do: pods and containers that this machine masquerades have it too.
    const openOf = ({ ports }: Served): OpenPort[] =>
      eachPort(ports.filter((one) => !isLocal(one))).map(({ protocol, guest }) => ({
        protocol,
        port: guest,
      }))
    this.#gateway.publish(new Map(all.map((one) => [one.vm, openOf(one)])))
    this.#published = key
    this.#deps.vms.own.firstPlan?.followed()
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

  /** Returns the virtual IPs for whose leases this gateway competes. It also updates `offers`. */
  #duties(
    range: AddressRange,
    all: readonly Served[],
    planAt: number,
  ): (readonly [VirtualIpLeaseInit, Duty])[] {
    const { clock, directory, membership } = this.#deps
    const links = linksTo(range).filter(({ address }) => address !== this.#gateway.address)
    const { link, why: whyPorts, at } = this.#try(links)
    const ability = whyPorts === undefined ? 'address' : 'ports'
    const unreached = all.filter(
      ({ vm, definition }) =>
        !definition.isStopped && this.#gateway.serves(vm) && !this.#gateway.reaches(vm),
    )
    const cutOff = this.#cutOff.note(
      unreached.flatMap(({ address }) => address ?? []),
      clock.now(),
    )
    this.offers = [offerOf(range, link ? ability : 'none', cutOff)]
    const equals = gatewaysWith(directory, range, ability).filter((one) => one !== membership.node)
    if (!link || (whyPorts && clock.now() < at + DEFER_MS)) return []
    const better = whyPorts ? gatewaysWith(directory, range, 'address') : []
    return [...Map.groupBy(all, ({ address }) => address)].flatMap(([address, vms]) => {
      // One served VM is enough, so that a gateway keeps a shared address while it is being added
      // to another VM's gateways.
      if (address === undefined || !vms.some(({ vm }) => this.#gateway.serves(vm))) return []
      if (vms.some(({ definition }) => better.some((node) => definition.gateways.includes(node))))
        return []
      const others = equals.filter((node) =>
        vms.every((one) => one.definition.gateways.includes(node)),
      )
      if (
        this.#cutOff.yields(
          address,
          others.map((node) => cutOffAt(directory, node)),
        )
      )
        return []
      const isOwn = links.some((one) => hostOf(one.address) === address)
      const names = new Map(vms.map(({ vm }) => [vm, namesIn(this.#deps, vm)]))
      const relays = whyPorts ? vms.flatMap((one) => this.#relaysOf(one, hostOf(link.address))) : []
      return [
        [
          { address, link, whyPorts, isOwn },
          { planAt, names, relays },
        ] as const,
      ]
    })
  }

  /** Chooses the best interface, since a machine may be on the LAN by both Ethernet and Wi-Fi. */
  #try(links: readonly LanLink[]): Tried {
    const key = JSON.stringify(links)
    if (this.#tried?.key === key) return this.#tried
    const all = links.map((link) => ({ link, why: whyNoVirtualIp(link) }))
    const best = all.find(({ why }) => why === undefined) ?? all[0]
    this.#tried = { key, at: this.#deps.clock.now(), ...best }
    return this.#tried
  }

  async #hold(duties: readonly (readonly [VirtualIpLeaseInit, Duty])[]): Promise<void> {
    const wanted = new Map(duties.map((one) => [JSON.stringify(one[0]), one]))
    const gone = [...this.#addressLeases].filter(([key]) => !wanted.has(key))
    for (const [key] of gone) this.#addressLeases.delete(key)
    await Promise.all(gone.map(([, addressLease]) => addressLease.stop()))
    const ttlMs = (): number => Math.max(VM_TTL_MS, this.#deps.vms.pair?.leaseTtlMs ?? 0)
    for (const [key, [init, duty]] of wanted) {
      const addressLease =
        this.#addressLeases.get(key) ??
        new VirtualIpLease(
          { ...this.#deps, virtualIps: this.#gateway.virtualIps, ttlMs },
          init,
          duty,
        )
      addressLease.duty = duty
      this.#addressLeases.set(key, addressLease)
    }
  }
}

function publishedPortsOf({ address, ports, definition: { network } }: Served): PublishedPort[] {
  if (address === undefined || network === undefined) return []
  return eachPort(ports.filter((one) => !isLocal(one))).map(({ protocol, own, guest }) => {
    return { protocol, address, port: own, guest: { ...network, port: guest } }
  })
}
