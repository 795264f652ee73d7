/** The names at a spliced address, and the frames that go to its clients and guests. */
import { parseMac, REMOTE_MAC, SOURCE_AT } from './ethernet.ts'
import { PRIVATE_SUBNETS } from './firewall.ts'
import { addressOf, type End, networkOf, withEnd } from './packet.ts'
import type { Scheme } from './server-name.ts'
import type { Caller, Splice } from './splice-table.ts'
import {
  ACK,
  ACK_AT,
  sackEdgesOf,
  type SegmentFields,
  segmentFrame,
  SEQUENCE_AT,
  setWord,
  shiftNumber,
  type TcpSegment,
  WINDOW_AT,
  WINDOW_MAX,
} from './tcp-segment.ts'

const LAN_PORTS: Readonly<Record<Scheme, number>> = { https: 443, http: 80 }

/** A guest, and the DNS names that lead to it. */
export interface SplicedGuest {
  readonly mac: string
  /** Its address with the prefix length, such as `10.77.0.2/24`. */
  readonly address: string
  /** The names in lower case. */
  readonly names: readonly string[]
  /** If false, the names answer only private addresses and those of the holder's LAN. */
  readonly isPublic: boolean
}

/** A virtual IP whose ports 443 and 80 lead to guests by name. */
export interface SplicedAddress {
  readonly address: string
  /** The guest ports, which must serve nothing else. Without `http`, port 80 is not spliced. */
  readonly guestPorts: { readonly https: number; readonly http?: number }
  readonly guests: readonly SplicedGuest[]
}

/** What the holder knows of its LAN. */
export interface SpliceLink {
  readonly mtu: number
  readonly isLocal: (address: number) => boolean
}

export type SpliceEffect =
  /** Send this frame, which has no MAC addresses yet, from the virtual IP. */
  | { readonly type: 'to-client'; readonly to: number; readonly frame: Uint8Array }
  | { readonly type: 'to-guest'; readonly frame: Uint8Array }
  /** Deliver this SYN through the guest's firewall. */
  | { readonly type: 'open'; readonly frame: Uint8Array; readonly client: End; readonly guest: End }

/** The two parties of a connection. */
type Parties = Pick<Splice, 'client' | 'guest'>

interface Guest {
  readonly mac: Uint8Array
  readonly isPublic: boolean
  readonly isNear: (address: number) => boolean
}

/** Returns a predicate for private addresses and those of a LAN such as `203.0.113.7/24`. */
export function localTest(lan: string): (address: number) => boolean {
  const tests = [lan, ...PRIVATE_SUBNETS].map(networkOf)
  return (address) => tests.some((has) => has(address))
}

export class SpliceRoutes {
  readonly address: number
  readonly #ports: SplicedAddress['guestPorts']
  readonly #guests = new Map<number, Guest>()
  readonly #byName = new Map<string, number>()

  /** @throws {RangeError} an address is malformed */
  constructor({ address, guestPorts, guests }: SplicedAddress) {
    this.address = addressOf(address)
    this.#ports = guestPorts
    for (const { mac, address: own, names, isPublic } of guests) {
      this.#guests.set(addressOf(own), { mac: parseMac(mac), isPublic, isNear: networkOf(own) })
      for (const name of names) this.#byName.set(name, addressOf(own))
    }
  }

  /** Returns the caller if `server` is a spliced port of the virtual IP. */
  callerAtLan(server: End, { address, port }: End): Caller | undefined {
    const scheme = server.address === this.address ? schemeOf(server, LAN_PORTS) : undefined
    return scheme && this.#ports[scheme] ? { address, port, scheme } : undefined
  }

  /** Returns the caller if `server` is a spliced port of a guest, and it is outside that subnet. */
  callerAtGuest(server: End, { address, port }: End): Caller | undefined {
    const scheme = schemeOf(server, this.#ports)
    const isFar = scheme && this.#guests.get(server.address)?.isNear(address) === false
    return isFar ? { address, port, scheme } : undefined
  }

  guestOf(name: string): number | undefined {
    return this.#byName.get(name)
  }

  /** Returns true if this guest and port are still routed. */
  has({ client, guest }: Parties): boolean {
    return this.#guests.has(guest) && this.#ports[client.scheme] !== undefined
  }

  /** Guests may trust their own subnet, so no client may use a source address in it. */
  allows({ client: { address }, guest }: Parties, { isLocal }: SpliceLink): boolean {
    const known = this.#guests.get(guest)
    return known !== undefined && !known.isNear(address) && (known.isPublic || isLocal(address))
  }

  guestEnd({ client, guest }: Parties): End {
    return { address: guest, port: this.#ports[client.scheme] ?? 0 }
  }

  /** Builds a segment from the virtual IP. */
  tellClient(client: Caller, fields: SegmentFields): SpliceEffect {
    const frame = segmentFrame({ from: this.#lanEnd(client), to: client }, fields)
    return { type: 'to-client', to: client.address, frame }
  }

  /** Builds a segment in the client's name. */
  tellGuest(parties: Parties, fields: SegmentFields): SpliceEffect {
    const frame = segmentFrame({ from: parties.client, to: this.guestEnd(parties) }, fields)
    frame.set(REMOTE_MAC, SOURCE_AT)
    return this.deliver(parties, frame)
  }

  deliver({ guest }: Parties, frame: Uint8Array): SpliceEffect {
    frame.set(this.#guests.get(guest)?.mac ?? [])
    return { type: 'to-guest', frame }
  }

  /** Translates a client's segment. Its own numbers and its window stay as they are. */
  inward(splice: Splice, segment: TcpSegment): SpliceEffect {
    const { packet, flags } = segment
    const frame = withEnd(packet, 'to', this.guestEnd(splice))
    if (flags & ACK) shiftNumber(frame, packet, packet.bodyAt + ACK_AT, splice.offset)
    for (const at of sackEdgesOf(segment)) shiftNumber(frame, packet, at, splice.offset)
    return this.deliver(splice, frame)
  }

  /** Translates a guest's segment. The window is rounded down, so it never promises too much. */
  outward({ client, offset, windowShift }: Splice, { packet, window }: TcpSegment): SpliceEffect {
    const frame = withEnd(packet, 'from', this.#lanEnd(client))
    shiftNumber(frame, packet, packet.bodyAt + SEQUENCE_AT, -offset)
    const scaled = windowShift < 0 ? window >> -windowShift : window << windowShift
    setWord(frame, packet, packet.bodyAt + WINDOW_AT, Math.min(scaled, WINDOW_MAX))
    return { type: 'to-client', to: client.address, frame }
  }

  #lanEnd({ scheme }: Caller): End {
    return { address: this.address, port: LAN_PORTS[scheme] }
  }
}

function schemeOf({ port }: End, ports: SplicedAddress['guestPorts']): Scheme | undefined {
  if (port === ports.https) return 'https'
  return port === ports.http ? 'http' : undefined
}
