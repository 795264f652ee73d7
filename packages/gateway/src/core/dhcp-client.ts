/** The state machine of a DHCP client (RFC 2131, 4.4). */
import type { MonotonicMs, Random } from '@mycelium/interface'
import { isUnicast } from '@mycelium/interface/ipv4'
import {
  checkIdentity,
  dhcpFrame,
  type DhcpIdentity,
  type DhcpReply,
  type DhcpRequest,
  readDhcpReply,
} from './dhcp-message.ts'
import { addressOf, networkOf } from './packet.ts'

/** The lease time that means "for ever" (RFC 2131, 3.3). */
const INFINITE_SECONDS = 0xffff_ffff
/** Shorter leases are ignored and earlier renewals delayed, because callers store each lease. */
export const LEASE_SECONDS_MIN = 10
const RENEW_SECONDS_MIN = 3
/**
 * Retransmissions double their delay from 4 s to 64 s, give or take 1 s (RFC 2131, 4.1). Renewals
 * do too. The RFC lets them wait for hours, during which a server that is back would look silent.
 */
const RETRY_MS = 4_000
const RETRY_MS_MAX = 64_000
const JITTER_MS = 1_000
/** How often an offered or remembered address is requested (RFC 2131, 3.1). */
const REQUESTS_MAX = 4
/** The delay after the first refusal. It doubles, so that a server cannot cause a busy loop. */
const REFUSED_MS = 1_000
/** The delay after a conflict (RFC 2131, 3.1), and after ten of them (RFC 5227, 2.1.1). */
const DECLINED_MS = 10_000
const CONFLICTS_MAX = 10
const RARELY_MS = 60_000
/** How long a client asks in vain before it says so. It has sent three messages by then. */
export const DHCP_UNANSWERED_MS = 20_000

/** An address that a DHCP server has leased. It is plain JSON. */
export interface DhcpLease {
  readonly address: string
  /** The server's IPv4 address. */
  readonly server: string
  /** The MAC address of the server, or of the relay in front of it. */
  readonly serverMac: string
  /** When it was requested, in milliseconds since 1970. */
  readonly startedAt: number
  /** Its duration. It is absent if the lease never ends. */
  readonly seconds?: number | undefined
  /** T1 and T2: the times after its start at which its own server, and then any, is asked again. */
  readonly renewSeconds: number
  readonly rebindSeconds: number
}

/** A lease whose start is on the monotonic clock. */
export interface Binding extends Omit<DhcpLease, 'startedAt'> {
  readonly startedAt: MonotonicMs
}

export interface DhcpClientInit extends DhcpIdentity {
  /** The LAN, such as `192.168.1.20/24`. Addresses outside it are ignored. */
  readonly subnet: string
  /** An earlier lease. It is used at once if it has not ended, and is requested again anyway. */
  readonly known?: Binding | undefined
}

type Phase =
  | { readonly is: 'selecting'; readonly wanted: string | undefined }
  | { readonly is: 'requesting'; readonly address: string; readonly server: string }
  | { readonly is: 'rebooting' | 'bound' | 'renewing' | 'rebinding'; readonly lease: Binding }

/** Returns the time at which a lease ends, on the clock of its start. It may be `Infinity`. */
export function endOfDhcpLease({ startedAt, seconds = Infinity }: DhcpLease): number {
  return startedAt + seconds * 1_000
}

/** A client for one address. Its methods return the frame to send, if any. */
export class DhcpClient {
  readonly #random: Pick<Random, 'below'>
  readonly #identity: DhcpIdentity
  readonly #isInSubnet: (address: number) => boolean
  #phase: Phase
  #xid = 0
  /** The messages sent in this phase. */
  #tries = 0
  #sendAt: MonotonicMs
  /** When the first message of the transaction was sent, from which its lease counts. */
  #askedAt: MonotonicMs = 0
  /** Since when the client has been waiting for a lease or an extension. */
  #waitingSince: MonotonicMs
  #refusals = 0
  #conflicts = 0

  /** @throws {RangeError} a value of `init` is malformed */
  constructor(random: Pick<Random, 'below'>, init: DhcpClientInit, now: MonotonicMs) {
    const { mac, hostName, subnet, known } = init
    checkIdentity(init)
    this.#random = random
    this.#identity = { mac: mac.toLowerCase(), hostName }
    this.#isInSubnet = networkOf(subnet)
    const lease = known && this.#isUsable(known.address) ? known : undefined
    this.#phase =
      lease && now < endOfDhcpLease(lease)
        ? { is: 'rebooting', lease }
        : { is: 'selecting', wanted: lease?.address }
    this.#sendAt = this.#waitingSince = now
  }

  /** The lease that may be used. `tick` removes it when it ends. */
  get lease(): Binding | undefined {
    return 'lease' in this.#phase ? this.#phase.lease : undefined
  }

  /** Returns true if no server has granted or extended a lease for a while, despite requests. */
  isUnanswered(now: MonotonicMs): boolean {
    return this.#phase.is !== 'bound' && now >= this.#waitingSince + DHCP_UNANSWERED_MS
  }

  nextDeadline(): MonotonicMs {
    const { lease } = this
    const rebindAt = lease && this.#phase.is === 'renewing' ? timesOf(lease).rebindAt : Infinity
    return Math.min(this.#sendAt, rebindAt, lease ? endOfDhcpLease(lease) : Infinity)
  }

  tick(now: MonotonicMs): Uint8Array | undefined {
    if (now < this.nextDeadline()) return undefined
    const next = this.#phaseAt(now)
    if (this.#phase.is === 'bound') this.#waitingSince = now
    if (next.is !== this.#phase.is) this.#enter(next, now)
    return now < this.#sendAt ? undefined : this.#ask(now)
  }

  /** Handles any frame from the LAN. */
  hear(frame: Uint8Array, now: MonotonicMs): Uint8Array | undefined {
    const reply = readDhcpReply(frame)
    if (reply?.xid !== this.#xid || reply.clientMac !== this.#identity.mac) return undefined
    const phase = this.#phase
    if (this.#tries === 0) return undefined // nothing was asked, so this is a duplicate
    if (phase.is === 'selecting') {
      const { type, address, server } = reply
      if (type !== 'offer' || server === undefined || !this.#isUsable(address)) return undefined
      this.#enter({ is: 'requesting', address, server }, now)
      return this.#ask(now)
    }
    const { address, server } = phase.is === 'requesting' ? phase : phase.lease
    // Other servers on the LAN may refuse what they do not know. Only rebinding addresses them.
    if (phase.is !== 'rebinding' && (reply.server ?? server) !== server) return undefined
    if (reply.type === 'nak') {
      const delayMs = Math.min(REFUSED_MS * 2 ** this.#refusals++, RETRY_MS_MAX)
      this.#enter({ is: 'selecting', wanted: address }, now + delayMs)
    } else if (reply.type === 'ack') this.#bind(reply, reply.server ?? server)
    return undefined
  }

  /** Gives up an address that another device uses, and asks for another one after a delay. */
  decline(now: MonotonicMs): Uint8Array | undefined {
    if (this.lease === undefined) return undefined
    const { address: requested, server } = this.lease
    const delayMs = ++this.#conflicts < CONFLICTS_MAX ? DECLINED_MS : RARELY_MS
    this.#enter({ is: 'selecting', wanted: undefined }, now + delayMs)
    this.#waitingSince = now + delayMs
    return dhcpFrame(this.#identity, { type: 'decline', xid: this.#newXid(), requested, server })
  }

  /** Returns the address to its server. The client asks for no other. */
  release(): Uint8Array | undefined {
    const { lease } = this
    this.#enter({ is: 'selecting', wanted: undefined }, Infinity)
    if (lease === undefined) return undefined
    const { address: own, server, serverMac: mac } = lease
    const to = { mac, address: server }
    return dhcpFrame(this.#identity, { type: 'release', xid: this.#newXid(), own, server, to })
  }

  #phaseAt(now: MonotonicMs): Phase {
    const phase = this.#phase
    const hasGivenUp = this.#tries >= REQUESTS_MAX
    if (phase.is === 'selecting') return phase
    if (phase.is === 'requesting')
      return hasGivenUp ? { is: 'selecting', wanted: phase.address } : phase
    const { lease } = phase
    if (now >= endOfDhcpLease(lease)) return { is: 'selecting', wanted: lease.address }
    if (phase.is === 'rebooting' && !hasGivenUp) return phase
    const { renewAt, rebindAt } = timesOf(lease)
    return { is: now >= rebindAt ? 'rebinding' : now >= renewAt ? 'renewing' : 'bound', lease }
  }

  #enter(phase: Phase, sendAt: MonotonicMs): void {
    this.#phase = phase
    this.#tries = 0
    this.#sendAt = phase.is === 'bound' ? timesOf(phase.lease).renewAt : sendAt
  }

  #ask(now: MonotonicMs): Uint8Array {
    const phase = this.#phase
    // An extension counts from its own request, so each of those is a new transaction.
    if ('lease' in phase || this.#tries === 0) {
      if (phase.is !== 'requesting') this.#xid = this.#newXid()
      this.#askedAt = now
    }
    const delayMs = Math.min(RETRY_MS * 2 ** this.#tries++, RETRY_MS_MAX)
    this.#sendAt = now + delayMs - JITTER_MS + this.#random.below(2 * JITTER_MS)
    const seconds = Math.floor((now - this.#waitingSince) / 1_000)
    return dhcpFrame(this.#identity, { ...requestIn(phase), xid: this.#xid, seconds })
  }

  #bind(reply: DhcpReply, server: string): void {
    const { address, serverMac, leaseSeconds: seconds = 0 } = reply
    if (!this.#isUsable(address) || seconds < LEASE_SECONDS_MIN) return
    // The defaults of RFC 2131, 4.4.5 also replace values that are out of order.
    const below = (limit: number, given = Infinity): number | undefined =>
      given > 0 && given < limit ? Math.max(given, RENEW_SECONDS_MIN) : undefined
    const rebindSeconds = below(seconds, reply.rebindSeconds) ?? (seconds * 7) / 8
    const renewSeconds =
      below(rebindSeconds, reply.renewSeconds) ?? Math.min(seconds / 2, rebindSeconds)
    const lease = {
      ...{ address, server, serverMac, startedAt: this.#askedAt, renewSeconds, rebindSeconds },
      ...(seconds !== INFINITE_SECONDS && { seconds }),
    }
    if (this.#phase.is === 'renewing') this.#conflicts = 0
    this.#refusals = 0
    this.#enter({ is: 'bound', lease }, Infinity)
  }

  #isUsable(text: string): boolean {
    const address = addressOf(text)
    // The first and the last address of a subnet are not for hosts.
    return isUnicast(address) && this.#isInSubnet(address - 1) && this.#isInSubnet(address + 1)
  }

  #newXid(): number {
    return this.#random.below(2 ** 32)
  }
}

function timesOf(lease: Binding): Record<'renewAt' | 'rebindAt', MonotonicMs> {
  const at = (seconds: number): MonotonicMs =>
    lease.seconds === undefined ? Infinity : lease.startedAt + seconds * 1_000
  return { renewAt: at(lease.renewSeconds), rebindAt: at(lease.rebindSeconds) }
}

/** Returns the fields that RFC 2131 prescribes for each phase in its table 4. */
function requestIn(phase: Phase): Omit<DhcpRequest, 'xid'> {
  switch (phase.is) {
    case 'selecting':
      return { type: 'discover', requested: phase.wanted }
    case 'requesting':
      return { type: 'request', requested: phase.address, server: phase.server }
    case 'rebooting':
      return { type: 'request', requested: phase.lease.address }
    case 'bound':
    case 'renewing': {
      const { address, server, serverMac } = phase.lease
      return { type: 'request', own: address, to: { mac: serverMac, address: server } }
    }
    case 'rebinding':
      return { type: 'request', own: phase.lease.address }
  }
}
