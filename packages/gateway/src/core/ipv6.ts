/** Parses IPv6 packets in Ethernet frames (RFC 8200). */
import { viewOf } from '@mycelium/interface/bytes'
import { checksumOf, HEADS as IPV4_HEADS, IP_AT, UDP } from './packet.ts'
import { uint16At } from './tcp-segment.ts'

export const IPV6 = 0x86dd
export const ICMPV6 = 58
export const IPV6_ADDRESS_BYTES = 16
/** The offsets in a frame of the source address, and of what follows the fixed header. */
export const IPV6_SOURCE_AT = 22
const IPV6_PAYLOAD_AT = 54
const [LENGTH_AT, NEXT_HEADER_AT] = [IP_AT + 4, IP_AT + 6]
const [HOP_BY_HOP, ROUTING, FRAGMENT, AUTHENTICATION, DESTINATION] = [0, 43, 44, 51, 60]
const EXTENSIONS = [HOP_BY_HOP, ROUTING, FRAGMENT, AUTHENTICATION, DESTINATION]
const EXTENSION_BYTES_MIN = 8
const HEADS: typeof IPV4_HEADS = { ...IPV4_HEADS, [ICMPV6]: { bytes: 4, sumAt: 2 } }

export interface Ipv6Packet {
  /** The frame without Ethernet padding. */
  readonly frame: Uint8Array
  /** What follows the extension headers. It says nothing in a later fragment. */
  readonly protocol: number
  readonly part: 'whole' | 'first' | 'later'
  /** The offset of the transport header in the frame. */
  readonly bodyAt: number
}

/**
 * Parses a frame. Returns undefined unless it has an untruncated packet whose extension headers are
 * followed by the start of the transport header, as RFC 7112 demands of a first fragment too.
 */
export function readIpv6(padded: Uint8Array): Ipv6Packet | undefined {
  const end = IPV6_PAYLOAD_AT + uint16At(padded, LENGTH_AT)
  if (uint16At(padded, IP_AT - 2) !== IPV6 || end > padded.length) return undefined
  const frame = padded.subarray(0, end)
  let [protocol, bodyAt] = [frame[NEXT_HEADER_AT] ?? 0, IPV6_PAYLOAD_AT]
  let part: Ipv6Packet['part'] = 'whole'
  while (part !== 'later' && EXTENSIONS.includes(protocol)) {
    if (bodyAt + EXTENSION_BYTES_MIN > end) return undefined
    if (protocol === FRAGMENT) part = uint16At(frame, bodyAt + 2) >> 3 === 0 ? 'first' : 'later'
    const units = protocol === FRAGMENT ? 0 : (frame[bodyAt + 1] ?? 0)
    const bytes = EXTENSION_BYTES_MIN + units * (protocol === AUTHENTICATION ? 4 : 8)
    protocol = frame[bodyAt] ?? 0
    bodyAt += bytes
  }
  const headBytes = part === 'later' ? 0 : (HEADS[protocol]?.bytes ?? 0)
  return bodyAt + headBytes > end ? undefined : { frame, protocol, part, bodyAt }
}

/** Writes the lengths and the checksum of an unfragmented TCP, UDP or ICMPv6 frame, in place. */
export function sealIpv6(frame: Uint8Array): Uint8Array {
  const view = viewOf(frame)
  view.setUint16(LENGTH_AT, frame.length - IPV6_PAYLOAD_AT)
  const packet = readIpv6(frame)
  const head = packet && HEADS[packet.protocol]
  if (packet?.part !== 'whole' || head === undefined) return frame
  const { protocol, bodyAt } = packet
  const body = frame.subarray(bodyAt)
  if (protocol === UDP) view.setUint16(bodyAt + 4, body.length)
  view.setUint16(bodyAt + head.sumAt, 0)
  const addresses = 0xffff - checksumOf(frame.subarray(IPV6_SOURCE_AT, IPV6_PAYLOAD_AT))
  const sum = checksumOf(body, addresses + protocol + body.length)
  view.setUint16(bodyAt + head.sumAt, protocol === UDP && sum === 0 ? 0xffff : sum)
  return frame
}

/** Writes an address as eight groups without leading zeroes. */
export function formatIpv6(bytes: Uint8Array): string {
  return Array.from({ length: 8 }, (_, at) => uint16At(bytes, 2 * at).toString(16)).join(':')
}

/** Returns an address as {@link formatIpv6} writes it. The text must be in hexadecimal. */
export function expandIpv6(text: string): string {
  const [head = [], tail = []] = text.split('::').map((half) => half.match(/[\da-f]+/gi) ?? [])
  const zeroes = Array.from({ length: 8 - head.length - tail.length }, () => '0')
  return [...head, ...zeroes, ...tail].map((one) => Number.parseInt(one, 16).toString(16)).join(':')
}
