/**
 * Joins consecutive segments of a TCP connection, so that one system call sends them. The kernel or
 * the network card splits them again, into the same frames (TCP segmentation offload).
 */
import { viewOf } from '@mycelium/interface/bytes'
import { OFFLOAD_HEADER_BYTES, writeOffloadHeader } from './offload.ts'
import { checksumOf, fold, IP_AT, IP_BYTES_MIN, readPacket, TCP, TCP_FLAGS_AT } from './packet.ts'
import {
  ACK,
  ACK_AT,
  ahead,
  PUSH,
  readSegment,
  SEQUENCE_AT,
  type TcpSegment,
  WINDOW_AT,
} from './tcp-segment.ts'

/** The size of the longest joined frame. Linux offloads up to 64 KiB by default. */
export const RUN_BYTES_MAX = 65_535
/** The least payload of joined segments. A guest must not pass unusual sizes to a card's driver. */
export const SEGMENT_BYTES_MIN = 512

const TCP_AT = IP_AT + IP_BYTES_MIN
const [IP_LENGTH_AT, IP_FLAGS_AT, IP_SUM_AT] = [IP_AT + 2, IP_AT + 6, IP_AT + 10]
const URGENT_AT = TCP_AT + 18

/** A frame to send. */
export interface CardFrame {
  readonly bytes: Uint8Array
  /** True if it holds several segments, and begins with a `virtio_net_hdr`. */
  readonly isJoined: boolean
}

/**
 * Returns the frames in their order, with each run of segments joined. Joined segments get new
 * checksums, so the frames must not have crossed a link that can corrupt them.
 */
export function joinSegments(
  frames: readonly Uint8Array[],
  mayJoin: (frame: Uint8Array) => boolean,
): CardFrame[] {
  const runs: { readonly frame: Uint8Array; readonly segments: TcpSegment[] }[] = []
  for (const frame of frames) {
    const segment = frames.length > 1 && mayJoin(frame) ? plainSegment(frame) : undefined
    const run = runs.at(-1)?.segments
    if (segment && run && continues(run, segment)) run.push(segment)
    else runs.push({ frame, segments: segment ? [segment] : [] })
  }
  return runs.map(({ frame, segments: [first, ...others] }) =>
    first && others.length > 0
      ? { bytes: joined(first, others), isJoined: true }
      : { bytes: frame, isJoined: false },
  )
}

/** Parses a segment that has data, no IP options and no flags but ACK and PSH. */
function plainSegment(frame: Uint8Array): TcpSegment | undefined {
  const packet = readPacket(frame)
  if (packet?.protocol !== TCP || packet.bodyAt !== TCP_AT) return undefined
  const segment = readSegment(packet)
  return segment && (segment.flags & ~PUSH) === ACK && sizeOf(segment) > 0 ? segment : undefined
}

function sizeOf({ packet, dataAt }: TcpSegment): number {
  return packet.frame.length - dataAt
}

/** Returns true if splitting would give `next` after `run`. Only the last may be short or push. */
function continues(run: readonly TcpSegment[], next: TcpSegment): boolean {
  const [first, last] = [run[0], run.at(-1)]
  if (first === undefined || last?.flags !== ACK) return false
  const size = sizeOf(first)
  if (size < SEGMENT_BYTES_MIN || sizeOf(last) !== size || sizeOf(next) > size) return false
  if (run.length * size + next.packet.frame.length > RUN_BYTES_MAX) return false
  const isNext = ahead(next.sequence, last.sequence) === size
  return isNext && next.packet.id === ((last.packet.id + 1) & 0xffff) && hasSameHeaders(last, next)
}

/** Compares all but the length, the IP id, the sequence number, the flags and the checksums. */
function hasSameHeaders(one: TcpSegment, other: TcpSegment): boolean {
  const isSame = (start: number, end: number): boolean => {
    for (let at = start; at < end; at++) {
      if (one.packet.frame[at] !== other.packet.frame[at]) return false
    }
    return true
  }
  return (
    isSame(0, IP_LENGTH_AT) &&
    isSame(IP_FLAGS_AT, IP_SUM_AT) &&
    isSame(IP_SUM_AT + 2, TCP_AT + SEQUENCE_AT) &&
    isSame(TCP_AT + ACK_AT, TCP_AT + TCP_FLAGS_AT) &&
    isSame(TCP_AT + WINDOW_AT, one.packet.sumAt) &&
    isSame(URGENT_AT, one.dataAt)
  )
}

function joined(first: TcpSegment, others: readonly TcpSegment[]): Uint8Array {
  const { packet, dataAt } = first
  const length = others.reduce((sum, other) => sum + sizeOf(other), packet.frame.length)
  const bytes = new Uint8Array(OFFLOAD_HEADER_BYTES + length)
  writeOffloadHeader(bytes, first)
  const frame = bytes.subarray(OFFLOAD_HEADER_BYTES)
  frame.set(packet.frame)
  for (const other of others) {
    frame.set(other.packet.frame.subarray(dataAt), dataAt + ahead(other.sequence, first.sequence))
    frame[TCP_AT + TCP_FLAGS_AT] = other.flags
  }
  const view = viewOf(frame)
  view.setUint16(IP_LENGTH_AT, length - IP_AT)
  view.setUint16(IP_SUM_AT, 0)
  view.setUint16(IP_SUM_AT, checksumOf(frame.subarray(IP_AT, TCP_AT)))
  // An unfinished checksum holds the sum of the pseudo-header (virtio 1.2, 5.1.6.2).
  const pseudoHeader = packet.from.address + packet.to.address + TCP + length - TCP_AT
  view.setUint16(packet.sumAt, fold(pseudoHeader))
  return bytes
}
