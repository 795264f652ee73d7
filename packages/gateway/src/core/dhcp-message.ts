/** Builds a DHCP client's frames, and parses the replies of servers (RFC 2131, RFC 2132). */
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { formatMac, isGroup, parseMac, type Station } from './ethernet.ts'
import { LENGTH_BYTES } from './frame-batch.ts'
import { seal, viewOf } from './packet.ts'
import { datagramFrame, readDatagram } from './udp-frame.ts'

export const DHCP_CLIENT_PORT = 68
export const DHCP_SERVER_PORT = 67
/** The longest host name, which is one DNS label. */
const HOST_NAME = /^[a-z\d][a-z\d-]{0,62}$/i

/** The offsets of the fixed fields (RFC 2131, figure 1). */
const AT = { xid: 4, secs: 8, ciaddr: 12, yiaddr: 16, chaddr: 28, sname: 44, file: 108 } as const
const COOKIE_AT = 236
const OPTIONS_AT = 240
const COOKIE = 0x63_82_53_63
/** BOOTP relays may drop shorter messages (RFC 1542, 2.1). */
const MESSAGE_BYTES_MIN = 300
const [BOOTREQUEST, BOOTREPLY, ETHERNET, MAC_BYTES] = [1, 2, 1, 6]

const OPTION = {
  pad: 0,
  hostName: 12,
  requested: 50,
  leaseTime: 51,
  overload: 52,
  type: 53,
  server: 54,
  parameters: 55,
  renewalTime: 58,
  rebindingTime: 59,
  clientId: 61,
  end: 255,
} as const
/** The mask, router and name servers are unused, and requested only as every other client does. */
const PARAMETERS = [1, 3, 6, OPTION.leaseTime, OPTION.renewalTime, OPTION.rebindingTime]
const REQUEST_TYPES = { discover: 1, request: 3, decline: 4, release: 7 } as const
const REPLY_TYPES: Readonly<Record<number, DhcpReply['type']>> = { 2: 'offer', 5: 'ack', 6: 'nak' }

/** How a client is known to servers. Some go by its MAC address, and others by its identifier. */
export interface DhcpIdentity {
  /** Its MAC address, from which its client identifier is derived. */
  readonly mac: string
  /** The name under which routers list it: one DNS label. */
  readonly hostName: string
}

export interface DhcpRequest {
  readonly type: keyof typeof REQUEST_TYPES
  readonly xid: number
  /** The seconds since the client began to ask. */
  readonly seconds?: number
  /** The address that the client is using (`ciaddr`). */
  readonly own?: string
  readonly requested?: string | undefined
  /** The server identifier. */
  readonly server?: string
  /** The destination. The default is broadcast. */
  readonly to?: Station
}

export interface DhcpReply {
  readonly type: 'offer' | 'ack' | 'nak'
  readonly xid: number
  readonly clientMac: string
  /** The MAC address of the server, or of the relay in front of it. */
  readonly serverMac: string
  /** The assigned address (`yiaddr`). */
  readonly address: string
  readonly server: string | undefined
  readonly leaseSeconds: number | undefined
  readonly renewSeconds: number | undefined
  readonly rebindSeconds: number | undefined
}

/** @throws {RangeError} the MAC address or the host name is malformed */
export function checkIdentity({ mac, hostName }: DhcpIdentity): void {
  parseMac(mac)
  if (!HOST_NAME.test(hostName)) {
    throw new RangeError(`hostName must be 1 to 63 letters, digits or hyphens, got ${hostName}`)
  }
}

/**
 * Builds a frame without a length prefix. The broadcast flag is clear, because the client receives
 * unicast replies before it has an address.
 */
export function dhcpFrame(identity: DhcpIdentity, request: DhcpRequest): Uint8Array {
  const { xid, seconds = 0, own = '0.0.0.0', to } = request
  const mac = parseMac(identity.mac)
  const options = optionsOf(identity, request)
  const payload = new Uint8Array(Math.max(MESSAGE_BYTES_MIN, OPTIONS_AT + options.length))
  const view = viewOf(payload)
  payload.set([BOOTREQUEST, ETHERNET, MAC_BYTES])
  view.setUint32(AT.xid, xid)
  view.setUint16(AT.secs, Math.min(seconds, 0xffff))
  payload.set(ipv4Bytes(own), AT.ciaddr)
  payload.set(mac, AT.chaddr)
  view.setUint32(COOKIE_AT, COOKIE)
  payload.set(options, OPTIONS_AT)
  const frame = datagramFrame({
    from: { mac, address: ipv4Bytes(own), port: DHCP_CLIENT_PORT },
    to: {
      mac: to ? parseMac(to.mac) : new Uint8Array(MAC_BYTES).fill(0xff),
      address: ipv4Bytes(to?.address ?? '255.255.255.255'),
      port: DHCP_SERVER_PORT,
    },
    payload,
  })
  return seal(frame.subarray(LENGTH_BYTES))
}

function optionsOf({ mac, hostName }: DhcpIdentity, request: DhcpRequest): number[] {
  const { type, requested, server } = request
  const option = (code: number, value: Iterable<number>): number[] => {
    const bytes = [...value]
    return [code, bytes.length, ...bytes]
  }
  // RFC 2132, 9.14. With a DUID (RFC 4361), some servers ignore a reservation for the MAC address.
  const clientId = [ETHERNET, ...parseMac(mac)]
  const name = Array.from(hostName, (letter) => letter.charCodeAt(0))
  const isAsking = type === 'discover' || type === 'request'
  return [
    ...option(OPTION.type, [REQUEST_TYPES[type]]),
    ...option(OPTION.clientId, clientId),
    ...(requested === undefined ? [] : option(OPTION.requested, ipv4Bytes(requested))),
    ...(server === undefined ? [] : option(OPTION.server, ipv4Bytes(server))),
    ...(isAsking ? option(OPTION.hostName, name) : []),
    ...(isAsking ? option(OPTION.parameters, PARAMETERS) : []),
    OPTION.end,
  ]
}

/** Parses a server's frame. Returns undefined for other frames, and for malformed ones. */
export function readDhcpReply(frame: Uint8Array): DhcpReply | undefined {
  const datagram = readDatagram(frame)
  if (datagram?.to.port !== DHCP_CLIENT_PORT || isGroup(datagram.from.mac)) return undefined
  const { payload } = datagram
  const view = viewOf(payload)
  if (payload.length < OPTIONS_AT || view.getUint32(COOKIE_AT) !== COOKIE) return undefined
  if (payload[0] !== BOOTREPLY || payload[2] !== MAC_BYTES) return undefined
  const options = readOptions(payload)
  const sized = (code: number, length: number): number[] | undefined =>
    options?.get(code)?.length === length ? options.get(code) : undefined
  const seconds = (code: number): number | undefined =>
    sized(code, 4)?.reduce((sum, byte) => sum * 256 + byte)
  const type = REPLY_TYPES[sized(OPTION.type, 1)?.[0] ?? 0]
  if (type === undefined) return undefined
  return {
    type,
    xid: view.getUint32(AT.xid),
    clientMac: formatMac(payload.subarray(AT.chaddr, AT.chaddr + MAC_BYTES)),
    serverMac: formatMac(datagram.from.mac),
    address: payload.subarray(AT.yiaddr, AT.yiaddr + 4).join('.'),
    server: sized(OPTION.server, 4)?.join('.'),
    leaseSeconds: seconds(OPTION.leaseTime),
    renewSeconds: seconds(OPTION.renewalTime),
    rebindSeconds: seconds(OPTION.rebindingTime),
  }
}

/** Returns the options, with those in overloaded fields, or undefined if one is truncated. */
function readOptions(message: Uint8Array): Map<number, number[]> | undefined {
  const options = new Map<number, number[]>()
  if (!addOptions(options, message.subarray(OPTIONS_AT))) return undefined
  // Only the options field can announce an overload, so there is no recursion.
  const overload = options.get(OPTION.overload)?.[0] ?? 0
  const fields = [
    ...(overload & 1 ? [message.subarray(AT.file, COOKIE_AT)] : []),
    ...(overload & 2 ? [message.subarray(AT.sname, AT.file)] : []),
  ]
  return fields.every((field) => addOptions(options, field)) ? options : undefined
}

/**
 * Adds the options of one field. The parts of a repeated option are concatenated (RFC 3396).
 * @returns false if an option runs past the end of the field
 */
function addOptions(options: Map<number, number[]>, field: Uint8Array): boolean {
  for (let at = 0; ;) {
    const code = field[at++] ?? OPTION.end
    if (code === OPTION.end) return true
    if (code === OPTION.pad) continue
    const end = at + 1 + (field[at] ?? 0)
    if (end > field.length) return false
    const value = options.get(code) ?? []
    value.push(...field.subarray(at + 1, end))
    options.set(code, value)
    at = end
  }
}
