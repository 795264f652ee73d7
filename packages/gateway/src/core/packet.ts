/** Parses IPv4 packets in Ethernet frames, and rewrites their addresses and ports. */
import { viewOf } from '@mycelium/interface/bytes'
import { ipv4Bytes } from '@mycelium/interface/ipv4'

export const ICMP = 1
export const TCP = 6
export const UDP = 17
/** The offset of the IP header in a frame. */
export const IP_AT = 14
export const IP_BYTES_MIN = 20
export const TCP_FLAGS_AT = 13
export const IPV4 = 0x0800
export const MORE_FRAGMENTS = 0x2000
export const FRAGMENT_OFFSET = 0x1fff
/** The minimum header size and the checksum offset of each supported protocol. */
export const HEADS: Readonly<Record<number, { readonly bytes: number; readonly sumAt: number }>> = {
  [ICMP]: { bytes: 8, sumAt: 2 },
  [TCP]: { bytes: 20, sumAt: 16 },
  [UDP]: { bytes: 8, sumAt: 6 },
}

/** The source or destination of a packet. */
export interface End {
  readonly address: number
  /** The port. It is meaningless for ICMP, and 0 in fragments after the first. */
  readonly port: number
}

export interface Packet {
  /** The frame without Ethernet padding. */
  readonly frame: Uint8Array
  readonly protocol: number
  readonly from: End
  readonly to: End
  /** Which fragment this is. All fragments of a packet have the same `id`. */
  readonly part: 'whole' | 'first' | 'later'
  readonly id: number
  /** The offsets in the frame of the transport header and of its checksum. */
  readonly bodyAt: number
  readonly sumAt: number
}

/**
 * Parses `10.77.0.2` or `10.77.0.2/24` into a number.
 * @throws {RangeError} it is malformed
 */
export function addressOf(text: string): number {
  return viewOf(ipv4Bytes(text.replace(/\/\d+$/, ''))).getUint32(0)
}

/** Returns a predicate for the addresses in a subnet, which is given like `10.77.0.2/24`. */
export function networkOf(text: string): (address: number) => boolean {
  const size = 2 ** (32 - Number(text.split('/')[1] ?? 32))
  const own = Math.floor(addressOf(text) / size)
  return (address) => Math.floor(address / size) === own
}

/** Parses a frame. Returns undefined unless it holds an untruncated ICMP, TCP or UDP packet. */
export function readPacket(frame: Uint8Array): Packet | undefined {
  const view = viewOf(frame)
  if (frame.length < IP_AT + IP_BYTES_MIN || view.getUint16(12) !== IPV4) return undefined
  const [kind, protocol] = [view.getUint8(IP_AT), view.getUint8(IP_AT + 9)]
  const head = HEADS[protocol]
  if (head === undefined || kind < 0x45 || kind > 0x4f) return undefined
  const bodyAt = IP_AT + 4 * (kind & 0xf)
  const end = IP_AT + view.getUint16(IP_AT + 2)
  const fragment = view.getUint16(IP_AT + 6)
  const isLater = (fragment & FRAGMENT_OFFSET) !== 0
  if (end > frame.length || end < bodyAt + (isLater ? 0 : head.bytes)) return undefined
  const endAt = (side: number): End => ({
    address: view.getUint32(IP_AT + 12 + 4 * side),
    port: isLater ? 0 : view.getUint16(bodyAt + 2 * side),
  })
  const isFirst = (fragment & MORE_FRAGMENTS) !== 0
  return {
    frame: frame.subarray(0, end),
    protocol,
    from: endAt(0),
    to: endAt(1),
    part: isLater ? 'later' : isFirst ? 'first' : 'whole',
    id: view.getUint16(IP_AT + 4),
    bodyAt,
    sumAt: bodyAt + head.sumAt,
  }
}

/** Reduces a sum to 16 bits in one's complement arithmetic. */
export function fold(sum: number): number {
  return sum === 0 ? 0 : ((sum - 1) % 0xffff) + 1
}

/**
 * Returns the Internet checksum (RFC 1071) of bytes whose checksum field is 0.
 * @param sum - the sum of the pseudo-header
 */
export function checksumOf(bytes: Uint8Array, sum = 0): number {
  for (let at = 0; at < bytes.length; at += 2) sum += ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0)
  return 0xffff - fold(sum)
}

/** Writes the transport checksum. In UDP, 0 means "no checksum" and is sent as 0xffff. */
function setBodySum(view: DataView, { protocol, sumAt }: Packet, sum: number): void {
  view.setUint16(sumAt, protocol === UDP && sum === 0 ? 0xffff : sum)
}

/** Writes the lengths and checksums of an unfragmented IPv4 frame, in place. */
export function seal(frame: Uint8Array): Uint8Array {
  const view = viewOf(frame)
  view.setUint16(IP_AT + 2, frame.length - IP_AT)
  const packet = readPacket(frame)
  if (packet?.part !== 'whole') return frame
  const { protocol, from, to, bodyAt, sumAt } = packet
  const body = frame.subarray(bodyAt)
  if (protocol === UDP) view.setUint16(bodyAt + 4, body.length)
  for (const at of [IP_AT + 10, sumAt]) view.setUint16(at, 0)
  view.setUint16(IP_AT + 10, checksumOf(frame.subarray(IP_AT, bodyAt)))
  const beside = protocol === ICMP ? 0 : from.address + to.address + protocol + body.length
  setBodySum(view, packet, checksumOf(body, beside))
  return frame
}

/**
 * Returns a copy of a TCP or UDP frame with another source or destination. Checksums are updated
 * incrementally (RFC 1624), so a packet that was corrupted in transit still fails its check.
 */
export function withEnd(packet: Packet, side: 'from' | 'to', end: End): Uint8Array {
  const frame = new Uint8Array(packet.frame)
  const view = viewOf(frame)
  const adjusted = (at: number, by: number): number =>
    0xffff - fold(0xffff - view.getUint16(at) + by)
  const byAddress = 0xffff_ffff - packet[side].address + end.address
  view.setUint32(IP_AT + (side === 'from' ? 12 : 16), end.address)
  view.setUint16(IP_AT + 10, adjusted(IP_AT + 10, byAddress))
  if (packet.part === 'later') return frame
  view.setUint16(packet.bodyAt + (side === 'from' ? 0 : 2), end.port)
  if (packet.protocol === UDP && view.getUint16(packet.sumAt) === 0) return frame
  const byPort = 0xffff - packet[side].port + end.port
  setBodySum(view, packet, adjusted(packet.sumAt, byAddress + byPort))
  return frame
}
