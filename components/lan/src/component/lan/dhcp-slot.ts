import {
  DHCP_UNANSWERED_MS,
  type DhcpVirtualIp,
  type DhcpVirtualIpDeps,
  type DhcpVirtualIpInit,
  type LanLink,
  openDhcpVirtualIp,
} from '@mycelium/gateway'
import type { MonotonicMs } from '@mycelium/interface'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { pause } from '@mycelium/interface/system'
import { isOnLink } from '../../core/links.ts'
import { type DhcpStatus, statusCodec, type VirtualIpStatus } from './gateway-state.ts'
import type { Bid } from './lease-contest.ts'

/** How long a gateway in another subnet leaves a leased address to the gateways of its LAN. */
const DEFER_MS = 5_000
/** How long a holder asks in vain for an address. Then a gateway with a better link may try. */
const TURN_MS = DHCP_UNANSWERED_MS + 12_000

/**
 * The DHCP part of one gateway's competition for a virtual IP. The DHCP lease is kept in the record
 * of the fencing lease, where only the holder can change it and each holder passes it on.
 */
export class DhcpSlot {
  readonly #deps: DhcpVirtualIpDeps
  readonly #link: LanLink
  #virtualIp: DhcpVirtualIp | undefined
  /** When this holder last had an address, or began to ask for one. */
  #servedAt: MonotonicMs = 0
  /** What the record contains or, on the holder, should contain. */
  status: DhcpStatus = {}

  constructor(deps: DhcpVirtualIpDeps, link: LanLink) {
    this.#deps = deps
    this.#link = link
  }

  /** True if this holder has been without an address for so long that it should step down. */
  get hasHadItsTurn(): boolean {
    const isLong = this.#deps.clock.now() >= this.#servedAt + TURN_MS
    return isLong && this.#virtualIp?.isUnanswered === true
  }

  /** True if this gateway is the holder, has no address, and asks for one in vain. */
  get lacksAddress(): boolean {
    const isWithout = this.#virtualIp?.isClosed === false && this.#virtualIp.address === undefined
    return isWithout && this.status.unansweredOn !== undefined
  }

  /** Returns a bid for the fencing lease that passes on the DHCP lease in its record. */
  async bidFor(found: VirtualIpStatus | undefined, signal: AbortSignal): Promise<Bid> {
    this.status = found?.dhcp ?? {}
    this.#virtualIp = undefined
    const { address } = this.status.lease ?? {}
    const isElsewhere = address !== undefined && !isOnLink(this.#link, parseIpv4(address))
    if (isElsewhere) await pause(DEFER_MS, signal, this.#deps.clock)
    const record = statusCodec.encode({ planAt: 0, problems: [], dhcp: this.status })
    return { record, wait: !isElsewhere }
  }

  /** Opens the virtual IP with the DHCP lease that `bidFor` has found. */
  open(init: Omit<DhcpVirtualIpInit, 'link' | 'known'>): DhcpVirtualIp {
    const known = this.status.lease
    this.#servedAt = this.#deps.clock.now()
    this.#virtualIp = openDhcpVirtualIp(this.#deps, { ...init, link: this.#link, known })
    return this.#virtualIp
  }

  /** Brings {@link status} up to date with the open virtual IP, and returns it. */
  refresh(): DhcpStatus {
    if (this.#virtualIp === undefined) return this.status
    const { address, dhcpLease: lease } = this.#virtualIp
    if (address !== undefined) this.#servedAt = this.#deps.clock.now()
    // The silence that an earlier holder has found lasts until there is an address.
    const isStillSilent = address === undefined && this.status.unansweredOn !== undefined
    const isSilent = this.#virtualIp.isUnanswered || isStillSilent
    this.status = { lease, ...(isSilent && { unansweredOn: this.#link.name }) }
    return this.status
  }
}
