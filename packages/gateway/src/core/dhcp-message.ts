/** Builds and parses the messages of DHCP clients and servers (RFC 2131, RFC 2132). */
import { viewOf } from '@mycelium/interface/bytes'
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { formatMac, isGroup, parseMac, type Station } from './ethernet.ts'
import { LENGTH_BYTES } from './frame-batch.ts'
import { seal } from './packet.ts'
import { datagramFrame, readDatagram } from './udp-frame.ts'

export const DHCP_CLIENT_PORT = 68
export const DHCP_SERVER_PORT = 67
/** The longest host name, which is one DNS label. */
const HOST_NAME = /^[a-z\d][a-z\d-]{0,62}$/i

/** The offsets of the fixed fields (RFC 2131, figure 1). */
const AT = { xid: 4, secs: 8, ciaddr: 12, yiaddr: 16, chaddr: 28, sname: 44, file: 108 } as const
const FLAGS_AT = 10
const BROADCAST_FLAG = 0x8000
const COOKIE_AT = 236
const OPTIONS_AT = 240
const COOKIE = 0x63_82_53_63
/** BOOTP relays may drop shorter messages (RFC 1542, 2.1). */
const MESSAGE_BYTES_MIN = 300
const [BOOTREQUEST, BOOTREPLY, ETHERNET, MAC_BYTES] = [1, 2, 1, 6]

const OPTION = {
  pad: 0,
  mask: 1,
  router: 3,
  nameServer: 6,
  hostName: 12,
  timeServer: 42,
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
const QUESTION_TYPES: Readonly<Record<number, DhcpQuestion['type']>> = {
  1: 'discover',
  3: 'request',
  8: 'inform',
}
const ANSWER_TYPES = { offer: 2, ack: 5, nak: 6 } as const
const OPTION_BYTES_MAX = 255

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

/** A client's message that a server answers. */
export interface DhcpQuestion {
  readonly type: 'discover' | 'request' | 'inform'
  readonly xid: number
  readonly clientMac: string
  readonly clientId: readonly number[] | undefined
  readonly wantsBroadcast: boolean
  /** The address that the client is using (`ciaddr`), or 0.0.0.0. */
  readonly own: string
  readonly requested: string | undefined
  readonly server: string | undefined
}

export interface DhcpAnswer {
  readonly type: keyof typeof ANSWER_TYPES
  /** The server identifier. With `settings`, it is also the time server. */
  readonly server: string
  readonly lease?: { readonly address: string; readonly seconds: number }
  readonly settings?: {
    readonly prefixLength: number
    readonly hostName: string
    /** Whether the server is also the router and the name server. */
    readonly isRouter: boolean
  }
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
  const client = { xid, own, clientMac: identity.mac }
  const payload = encodeDhcp(BOOTREQUEST, client, optionsOf(identity, request))
  viewOf(payload).setUint16(AT.secs, Math.min(seconds, 0xffff))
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

function encodeDhcp(
  operation: number,
  { xid, own, clientMac }: Pick<DhcpQuestion, 'xid' | 'own' | 'clientMac'>,
  options: readonly number[],
): Uint8Array {
  const payload = new Uint8Array(Math.max(MESSAGE_BYTES_MIN, OPTIONS_AT + options.length))
  const view = viewOf(payload)
  payload.set([operation, ETHERNET, MAC_BYTES])
  view.setUint32(AT.xid, xid)
  payload.set(ipv4Bytes(own), AT.ciaddr)
  payload.set(parseMac(clientMac), AT.chaddr)
  view.setUint32(COOKIE_AT, COOKIE)
  payload.set(options, OPTIONS_AT)
  return payload
}

function option(code: number, value: Iterable<number>): number[] {
  const bytes = [...value]
  return [code, bytes.length, ...bytes]
}

function numberOption(code: number, value: number): number[] {
  return option(code, Uint8Array.of(value >> 24, value >> 16, value >> 8, value))
}

function hostNameOption(hostName: string): number[] {
  return option(OPTION.hostName, new TextEncoder().encode(hostName))
}

/** Builds the UDP payload of a server's reply (RFC 2131, table 3). */
export function dhcpAnswerOf(question: DhcpQuestion, answer: DhcpAnswer): Uint8Array {
  const { type, lease, settings } = answer
  const server = (code: number): number[] => option(code, ipv4Bytes(answer.server))
  const options = [option(OPTION.type, [ANSWER_TYPES[type]]), server(OPTION.server)]
  // RFC 6842 asks for this echo.
  if (question.clientId) options.push(option(OPTION.clientId, question.clientId))
  if (lease) options.push(numberOption(OPTION.leaseTime, lease.seconds))
  if (settings) {
    options.push(numberOption(OPTION.mask, -(2 ** (32 - settings.prefixLength))))
    options.push(hostNameOption(settings.hostName), server(OPTION.timeServer))
    if (settings.isRouter) options.push(server(OPTION.router), server(OPTION.nameServer))
  }
  const own = type === 'ack' ? question.own : '0.0.0.0'
  const payload = encodeDhcp(BOOTREPLY, { ...question, own }, [...options.flat(), OPTION.end])
  if (question.wantsBroadcast) viewOf(payload).setUint16(FLAGS_AT, BROADCAST_FLAG)
  if (lease) payload.set(ipv4Bytes(lease.address), AT.yiaddr)
  return payload
}

/** Parses a client's UDP payload. Returns undefined if it is malformed or needs no reply. */
export function readDhcpQuestion(payload: Uint8Array): DhcpQuestion | undefined {
  const options = readOptions(payload, BOOTREQUEST)
  const type = QUESTION_TYPES[options?.get(OPTION.type)?.[0] ?? 0]
  if (options === undefined || type === undefined) return undefined
  const clientId = options.get(OPTION.clientId)
  if (clientId && clientId.length > OPTION_BYTES_MAX) return undefined
  const view = viewOf(payload)
  return {
    type,
    xid: view.getUint32(AT.xid),
    clientMac: formatMac(payload.subarray(AT.chaddr, AT.chaddr + MAC_BYTES)),
    clientId,
    wantsBroadcast: (view.getUint16(FLAGS_AT) & BROADCAST_FLAG) !== 0,
    own: payload.subarray(AT.ciaddr, AT.ciaddr + 4).join('.'),
    requested: options.get(OPTION.requested)?.join('.'),
    server: options.get(OPTION.server)?.join('.'),
  }
}

function optionsOf({ mac, hostName }: DhcpIdentity, request: DhcpRequest): number[] {
  const { type, requested, server } = request
  // RFC 2132, 9.14. With a DUID (RFC 4361), some servers ignore a reservation for the MAC address.
  const clientId = [ETHERNET, ...parseMac(mac)]
  const isAsking = type === 'discover' || type === 'request'
  return [
    ...option(OPTION.type, [REQUEST_TYPES[type]]),
    ...option(OPTION.clientId, clientId),
    ...(requested === undefined ? [] : option(OPTION.requested, ipv4Bytes(requested))),
    ...(server === undefined ? [] : option(OPTION.server, ipv4Bytes(server))),
    ...(isAsking ? hostNameOption(hostName) : []),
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
  const options = readOptions(payload, BOOTREPLY)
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

/** Returns the options, with those in overloaded fields, or undefined for a malformed message. */
function readOptions(message: Uint8Array, operation: number): Map<number, number[]> | undefined {
  if (message.length < OPTIONS_AT || viewOf(message).getUint32(COOKIE_AT) !== COOKIE)
    return undefined
  if (message[0] !== operation || message[2] !== MAC_BYTES) return undefined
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
