import { existsSync } from 'node:fs'
import type { Clock, FencingEpoch, FencingLease, MonotonicMs } from '@mycelium/interface'
import { isUnicast } from '@mycelium/interface/ipv4'
import { Alarm } from '@mycelium/interface/system'
import { loadAddon } from './addon.ts'
import type { ClaimState } from './core/address-claim.ts'
import { AddressHolder, type Standing } from './core/address-holder.ts'
import { DHCP_CLIENT_PORT, DHCP_SERVER_PORT } from './core/dhcp-message.ts'
import { isGroup, isTo, parseMac, readArp } from './core/ethernet.ts'
import { FRAME_BYTES_MAX } from './constants.ts'
import { fragmentsOf } from './core/fragments.ts'
import { batchOf } from './core/frame-batch.ts'
import { tooLong } from './core/icmp.ts'
import { type LanLink, Neighbours } from './core/neighbours.ts'
import { addressOf, IP_AT, type Packet, readPacket } from './core/packet.ts'
import { joinSegments } from './core/segment-runs.ts'
import type { Nat } from './core/nat.ts'
import { localTest } from './core/splice-routes.ts'
import { type TcpConnections, TcpPrompts } from './core/tcp-prompts.ts'
import type { EdgePath, EdgePort, EdgeUser } from './edge-path.ts'
import type { CardPort, LanCards } from './lan-cards.ts'

/** How often a holder whose lease is late checks whether it may still act, or may act again. */
export const LATE_POLL_MS = 100

/** The settings of one virtual IP. */
export interface VirtualIpInit {
  readonly link: LanLink
  /** The virtual IP (IPv4). */
  readonly address: string
  /** Its MAC address. Use the same one on every gateway, so that clients' ARP caches stay valid. */
  readonly mac: string
  /**
   * The lease on the address. It is checked before each frame, and nothing passes once it has
   * ended.
   */
  readonly lease: Pick<FencingLease, 'validUntil' | 'lost'>
  /**
   * Set it for a lease that lasts. The address is then served after `validUntil` too, as long as
   * `reachesGuest` returns true. It closes when a holder with a higher `epoch` announces itself.
   */
  readonly lasts?: { readonly epoch: FencingEpoch; reachesGuest(): boolean } | undefined
  /**
   * True if another gateway has held the address until now, so that it needs no ARP probes.
   * @default false
   */
  readonly wasHeld?: boolean | undefined
  /**
   * Returns when the address itself may go to another device. Nothing is sent from then on.
   * @default never
   */
  readonly endsAt?: () => MonotonicMs
}

/** Returns what a holder may do at this time. */
export function standingOf(
  { lease, lasts }: Pick<VirtualIpInit, 'lease' | 'lasts'>,
  now: MonotonicMs,
): Standing {
  if (lease.lost.aborted) return 'silent'
  if (now < lease.validUntil) return 'timely'
  return lasts?.reachesGuest() ? 'late' : 'silent'
}

/**
 * A virtual IP on the LAN that is forwarded to guests. It exists only in this process, not in the
 * kernel.
 */
export interface VirtualIp {
  readonly state: ClaimState
  /** True after `close`, after its interface went down, or after a newer holder was heard. */
  readonly isClosed: boolean
  /** Gives up the address. Idempotent. */
  close(): void
}

export interface VirtualIpDeps {
  readonly clock: Clock
  readonly cards: LanCards
  readonly nat: Pick<Nat, 'fromLan' | 'fromGuest'>
  /** Sees each packet before the NAT. If it takes one, it returns the frames for guests. */
  readonly splice?: (packet: Packet, now: MonotonicMs) => readonly Uint8Array[] | undefined
  /** The path to the edge, and what this address does with it. */
  readonly edge?: Pick<EdgeUser, 'ports' | 'receive'> & { readonly path: EdgePath }
  readonly connections: TcpConnections
  /** Receives length-prefixed frames for guests. */
  deliver(frames: Uint8Array): void
}

const REFUSALS: Readonly<Record<string, string>> = {
  EPERM: 'its daemon does not run as root',
  ENOTSUP: 'it is not on Ethernet',
}

/**
 * Returns why an interface cannot carry a virtual IP, or undefined if it can. It sends no frames.
 */
export function whyNoVirtualIp({ name }: LanLink): string | undefined {
  // A Wi-Fi access point accepts only one MAC address per station.
  if (existsSync(`/sys/class/net/${name}/phy80211`)) return 'it is on Wi-Fi'
  try {
    loadAddon()
      .openCard({ name }, () => {})
      .close()
    return undefined
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    return REFUSALS[code] ?? message
  }
}

/** A virtual IP on a virtual network card. It handles ARP itself and passes packets to the NAT. */
export class CardVirtualIp implements VirtualIp {
  readonly #deps: VirtualIpDeps
  readonly #init: VirtualIpInit
  readonly #address: number
  readonly #mtu: number
  readonly #holder: AddressHolder
  readonly #neighbours: Neighbours
  readonly #card: CardPort
  readonly #edge: EdgePort | undefined
  readonly #machineMac: Uint8Array
  /** The frames that wait for {@link uncork}. */
  #corked: Uint8Array[] | undefined
  /** The prompts since it last began to serve. There are none while it does not serve. */
  #prompts: TcpPrompts | undefined
  readonly #alarm: Alarm
  isClosed = false

  constructor(deps: VirtualIpDeps, init: VirtualIpInit) {
    const { link, address, mac, lasts, wasHeld } = init
    this.#deps = deps
    this.#init = init
    this.#alarm = new Alarm(() => this.#tick(), deps.clock)
    this.#address = addressOf(address)
    this.#mtu = link.mtu ?? Infinity
    this.#machineMac = parseMac(link.mac)
    this.#holder = new AddressHolder({ mac, address }, { epoch: lasts?.epoch, wasHeld })
    this.#card = deps.cards.open(link, {
      ...{ mac, address },
      receive: (frames) => this.#receive(frames),
      lost: () => this.close(),
    })
    try {
      this.#neighbours = new Neighbours({ mac, address }, link, this.#card.arpCache)
    } catch (error) {
      this.#card.close()
      throw error
    }
    this.#edge = deps.edge?.path.attach({
      ...deps.edge,
      ...{ address: this.#address, epoch: lasts?.epoch ?? 0n },
      isLocal: localTest(link.address),
      isHeld: () => this.isHeld,
    })
    this.#tick()
  }

  get state(): ClaimState {
    return this.#holder.state
  }

  get isHeld(): boolean {
    return this.isHeldAt(this.#deps.clock.now())
  }

  isHeldAt(now: MonotonicMs): boolean {
    return this.state.is === 'held' && this.#isOpen(now) && standingOf(this.#init, now) !== 'silent'
  }

  send(to: number, frame: Uint8Array): void {
    if (this.#edge?.takes(frame)) return
    const now = this.#deps.clock.now()
    for (const one of this.#fitted(frame)) {
      const frames = this.#neighbours.send(to, one, now)
      if (this.#corked) this.#corked.push(...frames)
      else this.#put(frames)
    }
  }

  /** Collects what is sent until {@link uncork}, so that the segments of a transfer are joined. */
  cork(): void {
    if (this.#card.canOffload) this.#corked ??= []
  }

  uncork(): void {
    const frames = this.#corked ?? []
    this.#corked = undefined
    const isForOthers = (frame: Uint8Array): boolean =>
      !isTo(frame, this.#machineMac) && !this.#card.isForUser(frame)
    // The lease is checked before each system call.
    for (const { bytes, isJoined } of joinSegments(frames, isForOthers))
      this.#put([bytes], isJoined)
  }

  close(): void {
    if (this.isClosed) return
    // A deposed holder may owe its successor a last announcement.
    if (this.#init.lease.lost.aborted) this.#put([])
    this.isClosed = true
    this.#alarm[Symbol.dispose]()
    this.#edge?.close()
    this.#card.close()
  }

  #isOpen(now: MonotonicMs): boolean {
    return !this.isClosed && now < (this.#init.endsAt?.() ?? Infinity)
  }

  /** Fits a frame to the MTU as a router does: it is fragmented, or the guest is told the MTU. */
  #fitted(frame: Uint8Array): readonly Uint8Array[] {
    const packet = frame.length - IP_AT > this.#mtu ? readPacket(frame) : undefined
    if (packet === undefined) return [frame]
    const fragments = fragmentsOf(packet, this.#mtu)
    if (fragments) return fragments
    const error = readPacket(tooLong(packet, this.#mtu))
    const { clock, nat, splice } = this.#deps
    const toGuest = error && (splice?.(error, clock.now())?.[0] ?? nat.fromLan(error).toGuest)
    if (toGuest) this.#deps.deliver(batchOf([toGuest]))
    return []
  }

  /**
   * Sends what the holder lets pass. It reads the clock, because a process that was frozen sees
   * waiting frames before its timers fire.
   */
  #put(frames: readonly Uint8Array[], areJoined = false): void {
    const now = this.#deps.clock.now()
    if (!this.#isOpen(now)) return
    for (const frame of this.#holder.send(frames, standingOf(this.#init, now), now)) {
      if (areJoined && frames.includes(frame)) this.#card.sendOffloaded(frame)
      else this.#card.send(frame)
    }
    this.#alarm.advance(this.#holder.nextDeadline())
  }

  #tick(): void {
    const { clock, connections, nat } = this.#deps
    const { validUntil } = this.#init.lease
    this.#put([])
    this.#edge?.changed()
    const now = clock.now()
    this.#prompts = this.isHeld
      ? (this.#prompts ?? new TcpPrompts({ connections, nat }, this.#address, now))
      : undefined
    for (const { to, frame } of this.#prompts?.tick(now) ?? []) this.send(to, frame)
    this.#alarm.advance(this.#prompts?.nextDeadline() ?? Infinity)
    this.#alarm.advance(now < validUntil ? validUntil : now + LATE_POLL_MS)
  }

  #receive(frames: readonly Uint8Array[]): void {
    const forGuests = frames.flatMap((frame) => this.#take(frame) ?? [])
    if (forGuests.length > 0) this.#deps.deliver(batchOf(forGuests))
  }

  /**
   * Handles a frame from the LAN.
   * @returns the frames for guests, if any
   */
  #take(frame: Uint8Array): Uint8Array | readonly Uint8Array[] | undefined {
    const now = this.#deps.clock.now()
    const arp = readArp(frame)
    if (arp) {
      this.#put(this.#holder.hear(frame, standingOf(this.#init, now), now))
      if (this.#holder.isDeposed) this.close()
      this.#put(this.#neighbours.learn(addressOf(arp.by.address), parseMac(arp.by.mac), now))
      return undefined
    }
    const packet = this.isHeld && frame.length <= FRAME_BYTES_MAX ? readPacket(frame) : undefined
    if (packet?.to.address !== this.#address) return undefined
    const [{ address }, mac] = [packet.from, frame.subarray(6, 12)]
    if (!isUnicast(address) || isGroup(mac)) return undefined
    this.#put(this.#neighbours.learn(address, mac, now))
    this.#edge?.fromLan(packet, now)
    const spliced = this.#deps.splice?.(packet, now)
    if (spliced) return spliced
    const { toGuest, answer } = this.#deps.nat.fromLan(packet)
    // A DHCP reply is for the client of this address, so its port is not unreachable.
    const isDhcp = packet.from.port === DHCP_SERVER_PORT && packet.to.port === DHCP_CLIENT_PORT
    if (answer && !isDhcp) this.send(address, answer)
    return toGuest
  }
}
