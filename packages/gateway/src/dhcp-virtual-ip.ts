import type { Clock, Defaulted, Random } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import { type Binding, DhcpClient, type DhcpLease, endOfDhcpLease } from './core/dhcp-client.ts'
import { addressOf } from './core/packet.ts'
import type { CardPort } from './lan-cards.ts'
import { cardsOf, type VirtualIpSegment } from './virtual-ip-segment.ts'
import { type VirtualIp, type VirtualIpInit, standingOf } from './virtual-ip.ts'

/** How often the virtual IP is checked for a conflict. */
const POLL_INTERVAL_MS = 250
/**
 * How far in the future a known lease may have started. Beyond that, one of the two clocks is
 * wrong, so the lease's age is unknown and it counts as ended.
 */
const CLOCK_SKEW_MS_MAX = 60_000

export interface DhcpVirtualIpDeps {
  /** The clock of the fencing lease. */
  readonly clock: Clock
  readonly random: Random
  readonly virtualIps: Pick<VirtualIpSegment, 'open'>
  /** Is called with each new address before it is opened, so that its ports can be published. */
  assigned(address: string): void
}

/** The settings of a virtual IP whose address comes from DHCP. */
export interface DhcpVirtualIpInit extends Omit<VirtualIpInit, 'address' | 'endsAt'> {
  /** The name under which the router lists it: one DNS label. */
  readonly hostName: string
  /** The DHCP lease of the previous holder. Until it ends, it is used without any server. */
  readonly known?: DhcpLease | undefined
}

/** A virtual IP whose address is leased from the DHCP server of the LAN. */
export interface DhcpVirtualIp {
  /** The address, while it is leased and ARP has found no conflict. */
  readonly address: string | undefined
  /** The newest DHCP lease, which may have ended. Store it for the next holder. */
  readonly dhcpLease: DhcpLease | undefined
  /** True if no server has granted or extended the lease for 20 s, despite requests. */
  readonly isUnanswered: boolean
  /** True after `close` or `release`, after its interface went down, or after a newer holder. */
  readonly isClosed: boolean
  /** Stops using the address, and leaves its DHCP lease to the next holder. Idempotent. */
  close(): void
  /** Closes it, and returns the address to the DHCP server. */
  release(): void
}

const DHCP_VIRTUAL_IP_INIT: Shape<DhcpVirtualIpInit> = {
  hostName: 'string',
  known: 'object?',
  link: 'object',
  mac: 'string',
  lease: 'object',
  lasts: 'object?',
  wasHeld: 'boolean?',
}

/**
 * Opens a virtual IP that gets its address by DHCP and keeps it renewed. It sends nothing once the
 * fencing lease has ended. It uses no UDP socket, and so coexists with the machine's own client.
 * Throws the system's error in the cases that `whyNoVirtualIp` reports.
 *
 * @throws {RangeError} a value of `init` is malformed
 */
export function openDhcpVirtualIp(
  deps: Defaulted<DhcpVirtualIpDeps>,
  init: DhcpVirtualIpInit,
): DhcpVirtualIp {
  checkFactory(
    'openDhcpVirtualIp',
    [deps, { virtualIps: 'object', assigned: 'function' }],
    [init, DHCP_VIRTUAL_IP_INIT],
  )
  return new CardDhcpVirtualIp(withClockAndRandom(deps), init)
}

class CardDhcpVirtualIp implements DhcpVirtualIp {
  readonly #deps: DhcpVirtualIpDeps
  readonly #init: DhcpVirtualIpInit
  readonly #client: DhcpClient
  readonly #card: CardPort
  /** The client's lease as it was last seen. */
  #binding: Binding | undefined
  #virtualIp: VirtualIp | undefined
  /** The address that needs no ARP probes, until the first one is opened. */
  #heldAddress: string | undefined
  #cancelTick = (): void => {}
  dhcpLease: DhcpLease | undefined
  isClosed = false

  constructor(deps: DhcpVirtualIpDeps, init: DhcpVirtualIpInit) {
    const { clock, random } = deps
    const { link, mac, hostName } = init
    this.#deps = deps
    this.#init = init
    const known = init.known && bindingOf(init.known, clock)
    const subnet = link.address
    this.#client = new DhcpClient(random, { mac, hostName, subnet, known }, clock.now())
    this.#binding = this.#client.lease
    this.dhcpLease = init.known
    this.#heldAddress = init.wasHeld ? this.#binding?.address : undefined
    this.#card = cardsOf(deps.virtualIps).open(link, {
      mac,
      receive: (frames) => {
        for (const frame of frames) this.#send(this.#client.hear(frame, clock.now()))
        this.#follow()
      },
      lost: () => this.close(),
    })
    this.#tick()
  }

  get address(): string | undefined {
    const isHeld = this.#virtualIp?.isClosed === false && this.#virtualIp.state.is === 'held'
    return isHeld ? this.#binding?.address : undefined
  }

  get isUnanswered(): boolean {
    return this.#client.isUnanswered(this.#deps.clock.now())
  }

  close(): void {
    this.isClosed = true
    this.#cancelTick()
    this.#virtualIp?.close()
    this.#card.close()
  }

  release(): void {
    this.#send(this.#client.release())
    this.dhcpLease = undefined
    this.close()
  }

  #send(frame: Uint8Array | undefined): void {
    if (frame === undefined || this.#virtualIp?.isClosed) return
    if (standingOf(this.#init, this.#deps.clock.now()) !== 'silent') this.#card.send(frame)
  }

  #tick(): void {
    const { clock } = this.#deps
    const now = clock.now()
    // ARP probes do not find this machine's own address.
    const isOwn = this.#binding && !this.#virtualIp && this.#isOwn(this.#binding)
    if (isOwn || this.#virtualIp?.state.is === 'taken') this.#send(this.#client.decline(now))
    this.#send(this.#client.tick(now))
    const next = Math.min(this.#client.nextDeadline(), now + POLL_INTERVAL_MS)
    this.#cancelTick = clock.schedule(next, () => this.#tick())
    this.#follow()
  }

  /** Makes the virtual IP and the lease for the next holder match the client's lease. */
  #follow(): void {
    const { clock } = this.#deps
    const [before, binding] = [this.#binding, this.#client.lease]
    if (this.isClosed || this.#virtualIp?.isClosed) return this.close()
    this.#binding = binding
    if (binding && binding !== before) {
      const startedAt = Math.floor(clock.unixMs() - (clock.now() - binding.startedAt))
      this.dhcpLease = { ...binding, startedAt }
    }
    // A lease that was refused or declined must not be used by the next holder either.
    if (before && !binding && clock.now() < endOfDhcpLease(before)) this.dhcpLease = undefined
    if (binding?.address !== before?.address) {
      this.#virtualIp?.close()
      this.#virtualIp = undefined
    }
    if (binding && !this.#virtualIp && !this.#isOwn(binding)) this.#open(binding.address)
  }

  #open(address: string): void {
    const { link, mac, lease, lasts } = this.#init
    // Both leases are checked before each frame, since timers are late in a frozen process.
    const endsAt = (): number => (this.#binding ? endOfDhcpLease(this.#binding) : -Infinity)
    const wasHeld = address === this.#heldAddress
    this.#heldAddress = undefined
    this.#deps.assigned(address)
    try {
      this.#virtualIp = this.#deps.virtualIps.open({
        link,
        address,
        mac,
        lease,
        lasts,
        wasHeld,
        endsAt,
      })
    } catch {
      this.close() // the interface has gone since the card was opened on it
    }
  }

  #isOwn({ address }: Binding): boolean {
    return addressOf(address) === addressOf(this.#init.link.address)
  }
}

/** Moves a stored lease to this process's monotonic clock. */
function bindingOf(lease: DhcpLease, clock: Clock): Binding {
  const ageMs = clock.unixMs() - lease.startedAt
  const isAgeKnown = ageMs >= -CLOCK_SKEW_MS_MAX || lease.seconds === undefined
  return { ...lease, startedAt: isAgeKnown ? clock.now() - Math.max(ageMs, 0) : -Infinity }
}
