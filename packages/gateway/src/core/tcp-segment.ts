/** Reads, builds and rewrites TCP segments (RFC 9293). Sequence numbers wrap at 32 bits. */
import { viewOf } from '@mycelium/interface/bytes'
import {
  checksumOf,
  type End,
  fold,
  IP_AT,
  IP_BYTES_MIN,
  type Packet,
  seal,
  TCP,
  TCP_FLAGS_AT,
} from './packet.ts'

export const FIN = 0x01
export const SYN = 0x02
export const RESET = 0x04
export const PUSH = 0x08
export const ACK = 0x10
export const TCP_BYTES_MIN = 20
export const SEQUENCE_AT = 4
export const ACK_AT = 8
export const HEADER_WORDS_AT = 12
export const WINDOW_AT = 14
export const WINDOW_MAX = 0xffff

const [END, PADDING, MSS, SCALE, SACK_PERMITTED, SACK] = [0, 1, 2, 3, 4, 5]
/** What a peer accepts if it names no maximum segment size (RFC 9293, section 3.7.1). */
const MSS_DEFAULT = 536
/** The largest window scale (RFC 7323, section 2.3). */
const SCALE_MAX = 14
const HOPS = 64

export interface TcpSegment {
  readonly packet: Packet
  readonly flags: number
  readonly sequence: number
  readonly ack: number
  readonly window: number
  /** The offset of the payload in the frame. */
  readonly dataAt: number
}

/** The options of a SYN that a spliced connection supports. */
export interface SynOptions {
  readonly mss: number
  readonly scale: number | undefined
  readonly hasSack: boolean
}

/** Returns how far `one` is ahead of `other`, which is negative if it is behind. */
export function ahead(one: number, other: number): number {
  return (one - other) | 0
}

// These two run for every frame, where a DataView would cost an allocation.
export function uint16At(frame: Uint8Array, at: number): number {
  return ((frame[at] ?? 0) << 8) | (frame[at + 1] ?? 0)
}

export function uint32At(frame: Uint8Array, at: number): number {
  return uint16At(frame, at) * 0x1_0000 + uint16At(frame, at + 2)
}

/** Parses a TCP packet. Returns undefined for a fragment, or if its header length is wrong. */
export function readSegment(packet: Packet): TcpSegment | undefined {
  const { frame, bodyAt, part } = packet
  const dataAt = bodyAt + 4 * ((frame[bodyAt + HEADER_WORDS_AT] ?? 0) >> 4)
  if (part !== 'whole' || dataAt < bodyAt + TCP_BYTES_MIN || dataAt > frame.length) return undefined
  return {
    packet,
    flags: frame[bodyAt + TCP_FLAGS_AT] ?? 0,
    sequence: uint32At(frame, bodyAt + SEQUENCE_AT),
    ack: uint32At(frame, bodyAt + ACK_AT),
    window: uint16At(frame, bodyAt + WINDOW_AT),
    dataAt,
  }
}

/** Returns true if the segment's checksum is right. */
export function isIntact({ packet: { frame, bodyAt, from, to } }: TcpSegment): boolean {
  const body = frame.subarray(bodyAt)
  return checksumOf(body, from.address + to.address + TCP + body.length) === 0
}

/** Returns the offset of an option in the frame, if it is there and has at least `bytes`. */
function optionAt(
  { packet: { frame, bodyAt }, dataAt }: TcpSegment,
  kind: number,
  bytes: number,
): number | undefined {
  for (let at = bodyAt + TCP_BYTES_MIN; at < dataAt && frame[at] !== END;) {
    const length = frame[at] === PADDING ? 1 : Math.max(2, frame[at + 1] ?? 0)
    if (frame[at] === kind) return length >= bytes && at + length <= dataAt ? at : undefined
    at += length
  }
  return undefined
}

export function synOptionsOf(segment: TcpSegment): SynOptions {
  const { frame } = segment.packet
  const [mssAt, scaleAt] = [optionAt(segment, MSS, 4), optionAt(segment, SCALE, 3)]
  return {
    mss: mssAt === undefined ? MSS_DEFAULT : uint16At(frame, mssAt + 2),
    scale: scaleAt === undefined ? undefined : Math.min(frame[scaleAt + 2] ?? 0, SCALE_MAX),
    hasSack: optionAt(segment, SACK_PERMITTED, 2) !== undefined,
  }
}

export function encodeSynOptions({ mss, scale, hasSack }: SynOptions): readonly number[] {
  return [
    MSS,
    4,
    mss >> 8,
    mss & 0xff,
    ...(scale === undefined ? [] : [PADDING, SCALE, 3, scale]),
    ...(hasSack ? [PADDING, PADDING, SACK_PERMITTED, 2] : []),
  ]
}

/** Returns the offsets in the frame of the sequence numbers in its SACK blocks (RFC 2018). */
export function sackEdgesOf(segment: TcpSegment): readonly number[] {
  const at = optionAt(segment, SACK, 2)
  if (at === undefined) return []
  const length = ((segment.packet.frame[at + 1] ?? 0) - 2) >> 2
  return Array.from({ length }, (_, index) => at + 2 + 4 * index)
}

export interface SegmentFields {
  readonly flags: number
  readonly sequence: number
  readonly ack?: number
  readonly window?: number
  /** Their length is a multiple of four. */
  readonly options?: readonly number[]
  readonly data?: Uint8Array
}

/** Builds a frame that has no MAC addresses yet. */
export function segmentFrame(
  { from, to }: { readonly from: End; readonly to: End },
  fields: SegmentFields,
): Uint8Array {
  const { flags, sequence, ack = 0, window = 0, options = [], data = [] } = fields
  const bodyAt = IP_AT + IP_BYTES_MIN
  const headerBytes = TCP_BYTES_MIN + options.length
  const frame = new Uint8Array(bodyAt + headerBytes + data.length)
  const view = viewOf(frame)
  frame.set([0x08, 0, 0x45], IP_AT - 2)
  frame.set([HOPS, TCP], IP_AT + 8)
  for (const [side, { address, port }] of [from, to].entries()) {
    view.setUint32(IP_AT + 12 + 4 * side, address)
    view.setUint16(bodyAt + 2 * side, port)
  }
  view.setUint32(bodyAt + SEQUENCE_AT, sequence)
  view.setUint32(bodyAt + ACK_AT, ack)
  frame.set([headerBytes << 2, flags], bodyAt + HEADER_WORDS_AT)
  view.setUint16(bodyAt + WINDOW_AT, window)
  frame.set(options, bodyAt + TCP_BYTES_MIN)
  frame.set(data, bodyAt + headerBytes)
  return seal(frame)
}

/** Replaces 16 bits of a segment in place, and updates its checksum incrementally (RFC 1624). */
export function setWord(frame: Uint8Array, { sumAt }: Packet, at: number, value: number): void {
  // An option may begin at an odd offset, where its bytes count in swapped order.
  const change = (0xffff - uint16At(frame, at) + value) * (at % 2 === 0 ? 1 : 256)
  const sum = 0xffff - fold(0xffff - uint16At(frame, sumAt) + change)
  frame[at] = value >> 8
  frame[at + 1] = value
  frame[sumAt] = sum >> 8
  frame[sumAt + 1] = sum
}

/** Adds to a sequence number of a segment, in the same way. */
export function shiftNumber(frame: Uint8Array, packet: Packet, at: number, by: number): void {
  const value = uint32At(frame, at) + by
  setWord(frame, packet, at, value >>> 16)
  setWord(frame, packet, at + 2, value & 0xffff)
}
