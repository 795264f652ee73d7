/**
 * Does the checksum and segmentation offload that the kernel leaves to network cards, because
 * guests accept only complete frames.
 */
import { viewOf } from '@mycelium/interface/bytes'
import { type Ipv6Packet, readIpv6, sealIpv6 } from './ipv6.ts'
import { IP_AT, type Packet, readPacket, seal, TCP, TCP_FLAGS_AT } from './packet.ts'
import type { TcpSegment } from './tcp-segment.ts'

/**
 * The size of a `virtio_net_hdr` (virtio 1.2, 5.1.6). It is little-endian on all supported
 * machines.
 */
export const OFFLOAD_HEADER_BYTES = 10
const NEEDS_CHECKSUM = 1
const SEGMENTS_OF_TCP = 1
const [HEADERS_BYTES_AT, SEGMENT_BYTES_AT, SUM_START_AT, SUM_OFFSET_AT] = [2, 4, 6, 8]
const UDP_HEAD_BYTES = 8
/**
 * The TCP flags that only the last segment keeps (FIN, PSH), and that only the first keeps (CWR).
 */
const OF_LAST = 0x09
const OF_FIRST = 0x80

/** Writes the `virtio_net_hdr` of a frame that is to be split into segments like this one. */
export function writeOffloadHeader(bytes: Uint8Array, { packet, dataAt }: TcpSegment): void {
  const head = viewOf(bytes)
  bytes.set([NEEDS_CHECKSUM, SEGMENTS_OF_TCP])
  head.setUint16(HEADERS_BYTES_AT, dataAt, true)
  head.setUint16(SEGMENT_BYTES_AT, packet.frame.length - dataAt, true)
  head.setUint16(SUM_START_AT, packet.bodyAt, true)
  head.setUint16(SUM_OFFSET_AT, packet.sumAt - packet.bodyAt, true)
}

/**
 * Returns the frame's segments with valid checksums.
 * @param received - a `virtio_net_hdr` followed by a frame; it may be modified
 */
export function finishedFrames(received: Uint8Array): readonly Uint8Array[] {
  if (received.length < OFFLOAD_HEADER_BYTES) return []
  const head = viewOf(received)
  const frame = received.subarray(OFFLOAD_HEADER_BYTES)
  const segmentBytes = head.getUint16(SEGMENT_BYTES_AT, true)
  if (segmentBytes === 0 && (head.getUint8(0) & NEEDS_CHECKSUM) === 0) return [frame]
  const packet = readPacket(frame) ?? readIpv6(frame)
  if (packet?.part !== 'whole') return []
  const frames = segmentBytes === 0 ? [packet.frame] : segmentsOf(packet, segmentBytes)
  return frames.map('id' in packet ? seal : sealIpv6)
}

/** Returns the segments, whose lengths and checksums are not written yet. */
function segmentsOf(packet: Packet | Ipv6Packet, bytes: number): Uint8Array[] {
  const { frame, protocol, bodyAt } = packet
  const headBytes =
    protocol === TCP ? 4 * Math.max(5, (frame[bodyAt + 12] ?? 0) >> 4) : UDP_HEAD_BYTES
  const dataAt = bodyAt + headBytes
  const segments: Uint8Array[] = []
  for (let at = dataAt; at < frame.length; at += bytes) {
    const data = frame.subarray(at, at + bytes)
    const segment = new Uint8Array(dataAt + data.length)
    segment.set(frame.subarray(0, dataAt))
    segment.set(data, dataAt)
    const view = viewOf(segment)
    if ('id' in packet) view.setUint16(IP_AT + 4, packet.id + segments.length)
    if (protocol === TCP) {
      const without = (at > dataAt ? OF_FIRST : 0) | (at + bytes < frame.length ? OF_LAST : 0)
      view.setUint32(bodyAt + 4, view.getUint32(bodyAt + 4) + at - dataAt)
      view.setUint8(bodyAt + TCP_FLAGS_AT, view.getUint8(bodyAt + TCP_FLAGS_AT) & ~without)
    }
    segments.push(segment)
  }
  return segments
}
