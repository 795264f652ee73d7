/** Builds the frames of clients, with their length prefixes. */

export interface SegmentInit {
  /** The source port, which tells the connections apart. */
  readonly from: number
  readonly to?: number
  readonly data?: Uint8Array | number
  readonly protocol?: 'tcp' | 'udp'
  readonly vlan?: number
}

export function segmentOf({ from, to = 80, data = 0, protocol, vlan }: SegmentInit): Buffer {
  const payload = typeof data === 'number' ? Buffer.alloc(data) : data
  const ports = Buffer.alloc(protocol === 'udp' ? 8 : 20)
  ports.writeUInt16BE(from, 0)
  ports.writeUInt16BE(to, 2)
  if (protocol !== 'udp') ports[12] = 5 << 4
  const ip = Buffer.alloc(20)
  ip[0] = 0x45
  ip.writeUInt16BE(ip.length + ports.length + payload.length, 2)
  ip[9] = protocol === 'udp' ? 17 : 6
  const tag = vlan === undefined ? [] : [0x81, 0, 0, vlan]
  const ethernet = Buffer.from([0x52, 0x54, 0, 0, 0, 1, ...Buffer.alloc(6), ...tag, 0x08, 0])
  // A short frame is padded, as on a real network.
  const padding = Buffer.alloc(payload.length === 0 ? 6 : 0)
  const frame = Buffer.concat([Buffer.alloc(4), ethernet, ip, ports, payload, padding])
  frame.writeUInt32BE(frame.length - 4)
  return frame
}
