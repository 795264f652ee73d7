import { existsSync } from 'node:fs'
import type { Clock, FencingLease } from '@mycelium/interface'
import { loadAddon, type NativeTap } from './addon.ts'
import { AddressClaim, type ClaimState } from './core/address-claim.ts'
import { DHCP_CLIENT_PORT, DHCP_SERVER_PORT } from './core/dhcp-message.ts'
import { isGroup, parseMac, readArp } from './core/ethernet.ts'
import { FRAME_BYTES_MAX } from './constants.ts'
import { fragmentsOf } from './core/fragments.ts'
import { batchOf, framesIn } from './core/frame-batch.ts'
import { tooLong } from './core/icmp.ts'
import { type HouseLink, Neighbours } from './core/neighbours.ts'
import { finishedFrames } from './core/offload.ts'
import { addressOf, IP_AT, isUnicast, readPacket } from './core/packet.ts'
import type { Nat } from './core/nat.ts'

/** The settings of one virtual IP. */
export interface DoorInit {
  readonly link: HouseLink
  /** The virtual IP (IPv4). */
  readonly address: string
  /** Its MAC address. Use the same one on every gateway, so that clients' ARP caches stay valid. */
  readonly mac: string
  /**
   * The lease on the address. It is checked before each frame, and nothing passes once it has
   * ended.
   */
  readonly lease: Pick<FencingLease, 'validUntil' | 'lost'>
}

/**
 * A virtual IP on the LAN that is forwarded to guests. It exists only in this process, not in the
 * kernel.
 */
export interface Door {
  readonly state: ClaimState
  /** True after `close`, or after its interface went down. */
  readonly isClosed: boolean
  /** Gives up the address. Idempotent. */
  close(): void
}

export interface VirtualIpDeps {
  readonly clock: Clock
  readonly nat: Nat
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
export function whyNoDoor({ name, mac }: HouseLink): string | undefined {
  // A Wi-Fi access point accepts only one MAC address per station.
  if (existsSync(`/sys/class/net/${name}/phy80211`)) return 'it is on Wi-Fi'
  try {
    loadAddon()
      .openCard({ name, mac: parseMac(mac) }, () => {})
      .close()
    return undefined
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    return REFUSALS[code] ?? message
  }
}

/** A virtual IP on a virtual network card. It handles ARP itself and passes packets to the NAT. */
export class CardVirtualIp implements Door {
  readonly #deps: VirtualIpDeps
  readonly #lease: DoorInit['lease']
  readonly #address: number
  readonly #mtu: number
  readonly #claim: AddressClaim
  readonly #neighbours: Neighbours
  readonly #card: NativeTap
  #cancelTick = (): void => {}
  isClosed = false

  constructor(deps: VirtualIpDeps, { link, address, mac, lease }: DoorInit) {
    this.#deps = deps
    this.#lease = lease
    this.#address = addressOf(address)
    this.#mtu = link.mtu ?? Infinity
    this.#claim = new AddressClaim({ mac, address })
    this.#neighbours = new Neighbours({ mac, address }, link)
    this.#card = loadAddon().openCard({ name: link.name, mac: parseMac(mac) }, (frames) => {
      if (frames) this.#receive(frames)
      else this.close()
    })
    this.#tick()
  }

  get state(): ClaimState {
    return this.#claim.state
  }

  get isHeld(): boolean {
    return this.state.is === 'held' && this.#mayAct
  }

  send(to: number, frame: Uint8Array): void {
    const now = this.#deps.clock.now()
    for (const one of this.#fitted(frame)) this.#put(this.#neighbours.send(to, one, now))
  }

  close(): void {
    this.isClosed = true
    this.#cancelTick()
    this.#card.close()
  }

  /**
   * True while the lease is valid. It reads the clock, because a process that was frozen sees
   * waiting frames before its timers fire.
   */
  get #mayAct(): boolean {
    const { lost, validUntil } = this.#lease
    return !this.isClosed && !lost.aborted && this.#deps.clock.now() < validUntil
  }

  /** Fits a frame to the MTU as a router does: it is fragmented, or the guest is told the MTU. */
  #fitted(frame: Uint8Array): readonly Uint8Array[] {
    const packet = frame.length - IP_AT > this.#mtu ? readPacket(frame) : undefined
    if (packet === undefined) return [frame]
    const fragments = fragmentsOf(packet, this.#mtu)
    if (fragments) return fragments
    const error = readPacket(tooLong(packet, this.#mtu))
    const toGuest = error && this.#deps.nat.fromLan(error).toGuest
    if (toGuest) this.#deps.deliver(batchOf([toGuest]))
    return []
  }

  #put(frames: readonly (Uint8Array | undefined)[]): void {
    for (const frame of frames) if (frame && this.#mayAct) this.#card.send(frame)
  }

  #tick(): void {
    const { clock } = this.#deps
    this.#put([this.#claim.tick(clock.now())])
    this.#cancelTick = clock.schedule(this.#claim.nextDeadline(), () => this.#tick())
  }

  #receive(batch: Uint8Array): void {
    const frames = [...framesIn(batch)].flatMap(finishedFrames)
    const forGuests = frames.flatMap((frame) => this.#take(frame) ?? [])
    if (forGuests.length > 0) this.#deps.deliver(batchOf(forGuests))
  }

  /**
   * Handles a frame from the LAN.
   * @returns the frame for a guest, if any
   */
  #take(frame: Uint8Array): Uint8Array | undefined {
    const now = this.#deps.clock.now()
    const arp = readArp(frame)
    if (arp) {
      this.#put([this.#claim.hear(arp, now)])
      this.#put(this.#neighbours.learn(addressOf(arp.by.address), parseMac(arp.by.mac), now))
      return undefined
    }
    const packet = this.isHeld && frame.length <= FRAME_BYTES_MAX ? readPacket(frame) : undefined
    if (packet?.to.address !== this.#address) return undefined
    const [{ address }, mac] = [packet.from, frame.subarray(6, 12)]
    if (!isUnicast(address) || isGroup(mac)) return undefined
    this.#put(this.#neighbours.learn(address, mac, now))
    const { toGuest, answer } = this.#deps.nat.fromLan(packet)
    // A DHCP reply is for the client of this address, so its port is not unreachable.
    const isDhcp = packet.from.port === DHCP_SERVER_PORT && packet.to.port === DHCP_CLIENT_PORT
    if (answer && !isDhcp) this.send(address, answer)
    return toGuest
  }
}
