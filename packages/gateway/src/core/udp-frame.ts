/** UDP over IPv4 in Ethernet frames (RFC 768, RFC 791). */
import { checksumOf } from './packet.ts'

/** The source or destination of a datagram, with addresses in their wire format. */
export interface Endpoint {
  readonly mac: Uint8Array
  readonly address: Uint8Array
  readonly port: number
}

export interface Datagram {
  readonly from: Endpoint
  readonly to: Endpoint
  readonly payload: Uint8Array
}

const IPV4 = 0x0800
const UDP = 17
const IP_AT = 14
const IP_BYTES = 20
const UDP_BYTES = 8
const LENGTH_BYTES = 4
/** Offsets in a frame whose IPv4 header has no options. */
const UDP_AT = IP_AT + IP_BYTES
const PAYLOAD_AT = UDP_AT + UDP_BYTES
const HOPS = 64
/** The payload of a 1,500-byte packet, which every network card accepts. */
export const PAYLOAD_BYTES_MAX = 1_472

/**
 * Parses a UDP frame. Returns undefined for other frames, fragments and packets with IP options.
 */
export function readDatagram(frame: Uint8Array): Datagram | undefined {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength)
  if (frame.length < PAYLOAD_AT || view.getUint16(12) !== IPV4) return undefined
  // Require version 4, a header of 5 words, and no fragmentation.
  const isPlain = view.getUint8(IP_AT) === 0x45 && (view.getUint16(IP_AT + 6) & 0x3fff) === 0
  const length = view.getUint16(UDP_AT + 4)
  if (!isPlain || view.getUint8(IP_AT + 9) !== UDP) return undefined
  if (length < UDP_BYTES || UDP_AT + length > frame.length) return undefined
  const end = (macAt: number, addressAt: number, portAt: number): Endpoint => ({
    mac: frame.subarray(macAt, macAt + 6),
    address: frame.subarray(addressAt, addressAt + 4),
    port: view.getUint16(portAt),
  })
  return {
    from: end(6, IP_AT + 12, UDP_AT),
    to: end(0, IP_AT + 16, UDP_AT + 2),
    payload: frame.subarray(PAYLOAD_AT, UDP_AT + length),
  }
}

/**
 * Builds a length-prefixed UDP frame. It has no UDP checksum, which is optional in IPv4.
 *
 * @throws {RangeError} the payload is longer than {@link PAYLOAD_BYTES_MAX}
 */
export function datagramFrame({ from, to, payload }: Datagram): Uint8Array {
  if (payload.length > PAYLOAD_BYTES_MAX) {
    throw new RangeError(`payload must be at most ${PAYLOAD_BYTES_MAX}, got ${payload.length}`)
  }
  const bytes = new Uint8Array(LENGTH_BYTES + PAYLOAD_AT + payload.length)
  new DataView(bytes.buffer).setUint32(0, bytes.length - LENGTH_BYTES)
  const frame = bytes.subarray(LENGTH_BYTES)
  const view = new DataView(bytes.buffer, LENGTH_BYTES)
  frame.set(to.mac)
  frame.set(from.mac, 6)
  view.setUint16(12, IPV4)
  view.setUint8(IP_AT, 0x45)
  view.setUint16(IP_AT + 2, IP_BYTES + UDP_BYTES + payload.length)
  view.setUint8(IP_AT + 8, HOPS)
  view.setUint8(IP_AT + 9, UDP)
  frame.set(from.address, IP_AT + 12)
  frame.set(to.address, IP_AT + 16)
  view.setUint16(IP_AT + 10, checksumOf(frame.subarray(IP_AT, UDP_AT)))
  view.setUint16(UDP_AT, from.port)
  view.setUint16(UDP_AT + 2, to.port)
  view.setUint16(UDP_AT + 4, UDP_BYTES + payload.length)
  frame.set(payload, PAYLOAD_AT)
  return bytes
}
