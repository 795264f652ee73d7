/** Puts the second cards of guests on this machine's LAN (ADR 148). */
import type { Clock } from '@mycelium/interface'
import { Alarm, withClock } from '@mycelium/interface/system'
import { FRAME_BYTES_MAX } from './constants.ts'
import { AddressHolder } from './core/address-holder.ts'
import { readDhcpReply } from './core/dhcp-message.ts'
import { arpFrame, askedInArp, isTo, parseMac, readArp } from './core/ethernet.ts'
import { batchOf, type FrameBatch, LENGTH_BYTES } from './core/frame-batch.ts'
import { groupQueries } from './core/group-queries.ts'
import {
  judgeSent,
  mayEnter,
  mayReachMachine,
  replyToProbe,
  ReservedAddresses,
} from './core/lan-filter.ts'
import { withLanTag, withoutLanTag } from './core/lan-tag.ts'
import type { CardPort, LanCards } from './lan-cards.ts'
import { cardsOf, type VirtualIpSegment } from './virtual-ip-segment.ts'
import { LATE_POLL_MS, standingOf, type VirtualIpInit } from './virtual-ip.ts'

/** The holder of a card has no address of its own, and announces itself with this one. */
const NO_ADDRESS = '0.0.0.0'
/** The longest frame that has room for a tag. */
const UNTAGGED_BYTES_MAX = FRAME_BYTES_MAX - 4

/** The settings of one card. Its `mac` is the guest's, in lower case. */
export interface LanDeviceInit extends Pick<VirtualIpInit, 'link' | 'mac' | 'lease' | 'lasts'> {
  readonly vm: string
  /** The guest's TCP ports that the LAN must not reach. */
  readonly closedPorts: readonly number[]
  /** Is called after each change of a field of the {@link LanDevice}. */
  readonly changed: () => void
}

/** A guest's card that this gateway holds. It exists only in this process, not in the kernel. */
export interface LanDevice {
  /** The IPv4 address that a DHCP server has last given to the card through this holder. */
  readonly address: string | undefined
  /** The last reserved address that the guest has tried to use. */
  readonly refused: string | undefined
  /** True after `close`, after its interface went down, or after a newer holder was heard. */
  readonly isClosed: boolean
  /** Idempotent. */
  close(): void
}

export interface LanDevicesDeps {
  /** It must be the clock of the leases. */
  readonly clock?: Clock
  /** The segment whose virtual IPs the cards must reach. */
  readonly virtualIps: Pick<VirtualIpSegment, 'open'>
}

/** The cards that a gateway holds. Every other gateway of a guest drops their frames. */
export class LanDevices {
  readonly #clock: Clock
  readonly #cards: LanCards
  readonly #held = new Map<string, HeldCard>()
  #reserved = new ReservedAddresses([])
  #deliver: (vm: string, frames: FrameBatch) => void = () => {}

  constructor(deps: LanDevicesDeps) {
    this.#clock = withClock(deps).clock
    this.#cards = cardsOf(deps.virtualIps)
  }

  /**
   * Replaces the addresses that no card may use: IPv4 and IPv6 addresses, and IPv4 subnets.
   * @throws {RangeError} an IPv4 address is malformed; then nothing has changed
   */
  reserve(addresses: readonly string[]): void {
    this.#reserved = new ReservedAddresses(addresses)
  }

  /** Holds a VM's card. Throws the system's error in the cases that `whyNoVirtualIp` reports. */
  open(init: LanDeviceInit): LanDevice {
    const { vm } = init
    this.#held.get(vm)?.close()
    const card = new HeldCard(
      {
        ...{ clock: this.#clock, cards: this.#cards },
        reserved: () => this.#reserved,
        deliver: (frames) =>
          this.#deliver(vm, { bytes: batchOf(frames.map(withLanTag)), count: frames.length }),
        closed: () => this.#held.delete(vm),
      },
      init,
    )
    this.#held.set(vm, card)
    return card
  }

  /** The gateway calls it with the tagged frames that a VM's host has released. */
  send(vm: string, frames: readonly Uint8Array[]): void {
    this.#held.get(vm)?.send(frames.map(withoutLanTag))
  }

  /** The gateway calls it once, to get the tagged frames for its VMs. */
  receive(deliver: (vm: string, frames: FrameBatch) => void): void {
    this.#deliver = deliver
  }
}

interface HeldCardDeps {
  readonly clock: Clock
  readonly cards: LanCards
  reserved(): ReservedAddresses
  deliver(frames: readonly Uint8Array[]): void
  closed(): void
}

class HeldCard implements LanDevice {
  readonly #deps: HeldCardDeps
  readonly #init: LanDeviceInit
  readonly #mac: Uint8Array
  readonly #machineMac: Uint8Array
  readonly #holder: AddressHolder
  readonly #card: CardPort
  #isServing = false
  readonly #alarm: Alarm
  address: string | undefined
  refused: string | undefined
  isClosed = false

  constructor(deps: HeldCardDeps, init: LanDeviceInit) {
    const { link, mac, lasts } = init
    this.#deps = deps
    this.#init = init
    this.#alarm = new Alarm(() => this.#put([]), deps.clock)
    this.#mac = parseMac(mac)
    this.#machineMac = parseMac(link.mac)
    const holding = { epoch: lasts?.epoch, wasHeld: true }
    this.#holder = new AddressHolder({ mac, address: NO_ADDRESS }, holding)
    this.#card = deps.cards.open(link, {
      ...{ mac, isDevice: true },
      receive: (frames) => this.#receive(frames),
      lost: () => this.close(),
    })
    this.#put([])
  }

  send(frames: readonly Uint8Array[]): void {
    const passing = frames.filter((frame) => this.#mayLeave(frame))
    this.#put(passing)
    // The machine does not receive the ARP requests that leave by its own interface.
    const { mac, address: own } = this.#init.link
    const replies = passing.flatMap((frame) => {
      const { by, address } = askedInArp(frame) ?? {}
      if (!by || address === undefined || !own.startsWith(`${address}/`)) return []
      return arpFrame('reply', { mac, address }, by).subarray(LENGTH_BYTES)
    })
    const reserved = this.#deps.reserved()
    replies.push(...frames.flatMap((frame) => replyToProbe(frame, mac, reserved) ?? []))
    if (replies.length > 0 && this.#isServing) this.#deps.deliver(replies)
  }

  close(): void {
    if (this.isClosed) return
    // A deposed holder may owe its successor a last announcement.
    if (this.#init.lease.lost.aborted) this.#put([])
    this.isClosed = true
    this.#alarm[Symbol.dispose]()
    this.#card.close()
    this.#deps.closed()
    this.#init.changed()
  }

  #mayLeave(frame: Uint8Array): boolean {
    const reserved = this.#deps.reserved()
    const verdict = judgeSent(frame, this.#mac, reserved)
    // A guest's kernel may send a stray packet from its first card's address, which is no claim.
    if (typeof verdict === 'object' && !reserved.isInSubnet(verdict.claims))
      this.#note('refused', verdict.claims)
    if (verdict !== 'pass') return false
    return !isTo(frame, this.#machineMac) || mayReachMachine(frame, this.#init.link.address)
  }

  #note(field: 'address' | 'refused', value: string): void {
    if (this[field] === value) return
    // A refusal may have been about the former address.
    if (field === 'address') this.refused = undefined
    this[field] = value
    this.#init.changed()
  }

  /** Sends what the holder lets pass. It reads the clock, because the process may have slept. */
  #put(frames: readonly Uint8Array[]): void {
    if (this.isClosed) return
    const { clock } = this.#deps
    const now = clock.now()
    const standing = standingOf(this.#init, now)
    for (const frame of this.#holder.send(frames, standing, now)) this.#card.send(frame)
    const wasServing = this.#isServing
    this.#isServing = standing !== 'silent' && !this.#holder.isDeposed
    if (this.#isServing && !wasServing) this.#deps.deliver(groupQueries())
    const { validUntil } = this.#init.lease
    const checkAt = now < validUntil ? validUntil : now + LATE_POLL_MS
    this.#alarm.advance(Math.min(this.#holder.nextDeadline(), checkAt))
  }

  #receive(frames: readonly Uint8Array[]): void {
    const { mac, closedPorts } = this.#init
    const now = this.#deps.clock.now()
    const standing = standingOf(this.#init, now)
    for (const frame of frames) {
      const { by, address } = readArp(frame) ?? {}
      if (by?.mac === mac && address === NO_ADDRESS) this.#holder.hear(frame, standing, now)
      const reply = readDhcpReply(frame)
      if (reply?.type === 'ack' && reply.clientMac === mac && reply.address !== NO_ADDRESS)
        this.#note('address', reply.address)
    }
    this.#put([])
    if (this.#holder.isDeposed) this.close()
    const passing = frames.filter(
      (frame) => frame.length <= UNTAGGED_BYTES_MAX && mayEnter(frame, this.#mac, closedPorts),
    )
    if (passing.length > 0 && this.#isServing) this.#deps.deliver(passing)
  }
}
