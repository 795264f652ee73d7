import { createSocket } from 'node:dgram'
import {
  type Finding,
  isFullNode,
  isReachable,
  type Offer,
  ReconcileLoop,
} from '@mycelium/component'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { pause } from '@mycelium/interface/system'
import { AddressChecks, ANSWER_MS, type HeldAddress } from '../../core/address-checks.ts'
import { type LanPlan, type Publication, slotOf } from '../../core/plan.ts'
import { eachPort } from '../../core/ports.ts'
import { FINDINGS } from './findings.ts'
import { leaseNameOf, silenceOfferOf, statusCodec } from './gateway-state.ts'
import { linksTo } from './link.ts'
import type { LanDeps } from './publisher.ts'
import { SlotAddresses } from './slot-addresses.ts'

/** The port of the discard service (RFC 863), or the first one above it that is not published. */
const PROBED_PORT = 9

export interface AddressCheckerDeps extends LanDeps {
  /** Returns the slots of the network's own address and of the VPN's. */
  ownSlots(): readonly string[]
}

interface Target extends HeldAddress {
  readonly port: number
}

/**
 * Checks, on gateways and full nodes, that the virtual IPs of other machines answer. A holder
 * cannot see that a switch drops the frames of its virtual IP.
 */
export class AddressChecker implements AsyncDisposable {
  readonly #deps: AddressCheckerDeps
  readonly #stopped = new AbortController()
  readonly #checks = new AddressChecks()
  readonly #leases: SlotAddresses
  readonly #loop: ReconcileLoop
  readonly #running: Promise<void>
  #plan: LanPlan = { publications: [] }

  constructor(deps: AddressCheckerDeps) {
    this.#deps = deps
    this.#leases = new SlotAddresses(deps)
    this.#loop = new ReconcileLoop(deps, {
      name: 'checks of virtual IPs',
      intervalMs: () => (this.#slots.length > 0 ? ANSWER_MS / 3 : Infinity),
      failureLevel: 'debug',
      signal: this.#stopped.signal,
    })
    this.#running = this.#loop.run(() => this.#check())
  }

  /** Sets the plan, or with none only looks at the other addresses again. */
  want(plan: LanPlan = this.#plan): void {
    this.#plan = plan
    this.#loop.wake()
  }

  get offers(): readonly Offer[] {
    const { silent } = this.#checks
    return silent.length > 0 ? [silenceOfferOf(silent)] : []
  }

  get faults(): readonly Finding[] {
    const { silent } = this.#checks
    if (silent.length === 0) return []
    return [FINDINGS['address-silent']({ addresses: silent.join(', ') })]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#running
    await this.#leases[Symbol.asyncDispose]()
  }

  get #slots(): readonly string[] {
    if (this.#plan.usesOwnAddresses) return []
    const published = this.#plan.publications.flatMap((one) => slotOf(one) ?? [])
    return [...new Set([...published, ...this.#deps.ownSlots()])]
  }

  async #check(): Promise<void> {
    const { clock, vms } = this.#deps
    const slots = vms.gateway || isFullNode(this.#deps) ? this.#slots : []
    this.#leases.follow(slots)
    const now = clock.now()
    const bySlot = Map.groupBy(this.#plan.publications, slotOf)
    const targets = slots.flatMap((slot) => this.#targetAt(slot, bySlot.get(slot)))
    const probes = this.#checks.due(targets, now).map(async (target) => {
      this.#checks.note(target.address, await this.#probe(target), now)
    })
    await Promise.all(probes)
  }

  #targetAt(slot: string, published: readonly Publication[] = []): Target[] {
    const { holder, record } = this.#leases.leaseOf(slot) ?? {}
    // A holder that has failed stays in the lease until another takes it.
    if (!holder || !record || holder === this.#deps.membership.node) return []
    const { address, whyPorts } = statusCodec.decode(record, leaseNameOf(slot)) ?? {}
    if (address === undefined || whyPorts || !isReachable(this.#deps, holder)) return []
    const used = new Set(eachPort(published.flatMap(({ ports }) => ports)).map(({ own }) => own))
    let port = PROBED_PORT
    while (used.has(port)) port++
    return [{ address, holder, port }]
  }

  /**
   * Sends a datagram to a closed port, which the holder itself refuses with an ICMP error. That
   * needs no root, takes the path of a client in both directions, and does not involve the guest.
   *
   * @returns false if this machine is on the address's LAN, and gets no answer
   */
  async #probe({ address, port }: Target): Promise<boolean> {
    const first = parseIpv4(address) ?? 0
    if (linksTo({ first, last: first }).length === 0) return true
    const refused = new AbortController()
    const socket = createSocket('udp4').on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED') refused.abort()
    })
    socket.on('connect', () => socket.send('')).connect(port, address)
    const signal = AbortSignal.any([refused.signal, this.#stopped.signal])
    await pause(ANSWER_MS, signal, this.#deps.clock)
    socket.close()
    return refused.signal.aborted
  }
}
