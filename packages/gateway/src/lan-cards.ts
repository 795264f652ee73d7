/**
 * One virtual network card on each link for all its virtual IPs and LAN devices. With a card for
 * each, the kernel would filter every frame of the machine, and wake a thread for every ARP frame,
 * once per address.
 */
import { loadAddon, type NativeCard } from './addon.ts'
import { readDhcpReply } from './core/dhcp-message.ts'
import { type Arp, isGroup, parseMac, readArp } from './core/ethernet.ts'
import { framesIn } from './core/frame-batch.ts'
import { macAt } from './core/frame-shares.ts'
import { type ArpCache, arpCache, type LanLink } from './core/neighbours.ts'
import { finishedFrames } from './core/offload.ts'
import { addressOf, IP_AT, UDP } from './core/packet.ts'

const IP_PROTOCOL_AT = IP_AT + 9

export interface CardUser {
  readonly mac: string
  /**
   * With an IPv4 address it gets the frames for `mac`, and the ARP frames that name either. Without
   * one it gets the DHCP replies for `mac`.
   */
  readonly address?: string
  /** If true, it gets every frame for `mac` instead, and all broadcast and multicast. */
  readonly isDevice?: boolean
  /** Gets complete frames, without length prefixes. */
  receive(frames: readonly Uint8Array[]): void
  /** Is called when the interface has gone down. It must close its port. */
  lost(): void
}

/** One user's side of a card. */
export interface CardPort extends Pick<NativeCard, 'canOffload' | 'sendOffloaded'> {
  /** What all users of the card know of their neighbors. */
  readonly arpCache: ArpCache
  /** Returns true if the frame is for a user of this card, which `sendOffloaded` cannot reach. */
  isForUser(frame: Uint8Array): boolean
  send(frame: Uint8Array): void
  /** Idempotent. The card closes with its last port. */
  close(): void
}

export class LanCards {
  readonly #cards = new Map<string, SharedCard>()

  /** Throws the system's error in the cases that `whyNoVirtualIp` reports. */
  open({ name, mac }: LanLink, user: CardUser): CardPort {
    const key = `${name} ${mac}`
    const card = this.#cards.getOrInsertComputed(
      key,
      () => new SharedCard(name, () => this.#cards.delete(key)),
    )
    return card.add(user)
  }
}

function keyOf(mac: string): number {
  return Number.parseInt(mac.replaceAll(':', ''), 16)
}

class SharedCard {
  readonly #native: NativeCard
  readonly #closed: () => void
  readonly #arpCache = arpCache()
  /** The users, each with its MAC address. */
  readonly #users = new Map<CardUser, Uint8Array>()
  #byMac: ReadonlyMap<number, readonly CardUser[]> = new Map()
  #byAddress: ReadonlyMap<string | undefined, readonly CardUser[]> = new Map()
  #devices: readonly CardUser[] = []

  constructor(name: string, closed: () => void) {
    this.#closed = closed
    this.#native = loadAddon().openCard({ name }, (batch) => {
      if (batch) this.#dispatch([...framesIn(batch)].flatMap(finishedFrames))
      else for (const user of [...this.#users.keys()]) user.lost()
    })
  }

  add(user: CardUser): CardPort {
    try {
      this.#users.set(user, parseMac(user.mac))
      this.#changed()
    } catch (error) {
      this.#users.delete(user)
      this.#changed()
      throw error
    }
    return {
      arpCache: this.#arpCache,
      canOffload: this.#native.canOffload,
      isForUser: (frame) => this.#byMac.has(macAt(frame, 0)),
      sendOffloaded: (frame) => (this.#users.has(user) ? this.#native.sendOffloaded(frame) : 0),
      send: (frame) => this.#send(user, frame),
      close: () => {
        if (this.#users.delete(user)) this.#changed()
      },
    }
  }

  #changed(): void {
    this.#byMac = Map.groupBy(this.#users.keys(), ({ mac }) => keyOf(mac))
    this.#byAddress = Map.groupBy(this.#users.keys(), ({ address }) => address)
    this.#devices = this.#byAddress.get(undefined)?.filter(({ isDevice }) => isDevice) ?? []
    if (this.#users.size > 0)
      return this.#native.setMacs([...this.#users.values()], this.#devices.length > 0)
    this.#native.close()
    this.#closed()
  }

  /** A packet socket does not receive its own frames, so the other users get them from here. */
  #send(sender: CardUser, frame: Uint8Array): void {
    if (!this.#users.has(sender)) return
    this.#native.send(frame)
    const isForAll = this.#devices.length > 0 && isGroup(frame)
    if (!isForAll && !this.#byMac.has(macAt(frame, 0)) && !readArp(frame)) return
    const copy = new Uint8Array(frame)
    queueMicrotask(() => this.#dispatch([copy], sender))
  }

  #dispatch(frames: readonly Uint8Array[], sender?: CardUser): void {
    const shares = new Map<CardUser, Uint8Array[]>()
    for (const frame of frames) {
      const arp = readArp(frame)
      if (arp) this.#arpCache.set(addressOf(arp.by.address), parseMac(arp.by.mac))
      const users = arp ? this.#namedIn(arp) : this.#receiversOf(frame)
      for (const user of this.#devices.length > 0
        ? [...users, ...this.#devicesFor(frame)]
        : users) {
        if (!shares.get(user)?.push(frame)) shares.set(user, [frame])
      }
    }
    for (const [user, own] of shares) {
      if (user !== sender && this.#users.has(user)) user.receive(own)
    }
  }

  #namedIn({ by, address }: Arp): Iterable<CardUser> {
    const named = [address, by.address].flatMap((one) => this.#byAddress.get(one) ?? [])
    return new Set([...named, ...this.#holdersOf(keyOf(by.mac))])
  }

  #receiversOf(frame: Uint8Array): readonly CardUser[] {
    const reply = frame[IP_PROTOCOL_AT] === UDP ? readDhcpReply(frame) : undefined
    const asked = reply && this.#byMac.get(keyOf(reply.clientMac))
    const clients =
      asked?.filter(({ address, isDevice }) => address === undefined && !isDevice) ?? []
    return [...this.#holdersOf(macAt(frame, 0)), ...clients]
  }

  #devicesFor(frame: Uint8Array): readonly CardUser[] {
    if (isGroup(frame)) return this.#devices
    return this.#byMac.get(macAt(frame, 0))?.filter(({ isDevice }) => isDevice) ?? []
  }

  #holdersOf(mac: number): readonly CardUser[] {
    return this.#byMac.get(mac)?.filter(({ address }) => address !== undefined) ?? []
  }
}
