/** Reads from an incoming Ethernet frame which connection it belongs to, and who has sent it. */

const TYPE_AT = 12
const VLAN = 0x81_00
const VLAN_BYTES = 4
const IPV4 = 0x08_00
const IPV6 = 0x86_dd
const IPV6_HEAD_BYTES = 40
const TCP = 6
const UDP = 17
/** A frame has at least this much from its IP header on, if it has ports: IPv4 and UDP. */
const PACKET_BYTES_MIN = 28
const TCP_HEAD_BYTES = 20
const UDP_HEAD_BYTES = 8
/** The source ports of the replies that any guest gets by itself: DNS, DHCP, NTP, mDNS, DHCPv6. */
const SERVICE_PORTS: ReadonlySet<number> = new Set([53, 67, 123, 5_353, 547])

export interface FrameFlow {
  /** It is the same for all frames of a connection, and 0 for those without ports. */
  readonly key: number
  /** The port in the guest to which a client has sent this. It is absent for any other frame. */
  readonly port?: number
  /** Where its data begins, if it has a port and data. */
  readonly dataAt?: number
}

const NO_FLOW: FrameFlow = { key: 0 }

/** Describes the frame from `start` to `end`, which may be malformed. */
export function flowOf(view: DataView, start: number, end: number): FrameFlow {
  let at = start + TYPE_AT
  if (at + 2 <= end && view.getUint16(at) === VLAN) at += VLAN_BYTES
  const ip = at + 2
  // The lowest bit of the first byte marks a broadcast or multicast.
  if (ip + PACKET_BYTES_MIN > end || (view.getUint8(start) & 1) === 1) return NO_FLOW
  const type = view.getUint16(at)
  if (type !== IPV4 && type !== IPV6) return NO_FLOW
  const isFour = type === IPV4
  const ports = ip + (isFour ? (view.getUint8(ip) & 0xf) * 4 : IPV6_HEAD_BYTES)
  const protocol = view.getUint8(ip + (isFour ? 9 : 6))
  const isLaterFragment = isFour && (view.getUint16(ip + 6) & 0x1f_ff) > 0
  if (isLaterFragment || ports + (protocol === TCP ? TCP_HEAD_BYTES : UDP_HEAD_BYTES) > end)
    return NO_FLOW
  if (protocol !== TCP && protocol !== UDP) return NO_FLOW
  // The end of the source address tells the clients apart.
  const key = view.getUint16(ip + (isFour ? 14 : 22)) * 2 ** 32 + view.getUint32(ports)
  const port = view.getUint16(ports + 2)
  if (protocol === UDP)
    return SERVICE_PORTS.has(view.getUint16(ports))
      ? { key }
      : { key, port, dataAt: ports + UDP_HEAD_BYTES }
  const packetEnd =
    ip + (isFour ? view.getUint16(ip + 2) : IPV6_HEAD_BYTES + view.getUint16(ip + 4))
  const dataAt = ports + (view.getUint8(ports + 12) >> 4) * 4
  return dataAt < Math.min(packetEnd, end) ? { key, port, dataAt } : { key, port }
}
