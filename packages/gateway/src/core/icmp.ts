/** Builds and parses ICMP echo replies and "destination unreachable" errors (RFC 792). */
import { viewOf } from '@mycelium/interface/bytes'
import { checksumOf, type End, ICMP, IP_AT, IP_BYTES_MIN, type Packet, seal } from './packet.ts'
import { SEQUENCE_AT } from './tcp-segment.ts'

const ECHO_REPLY = 0
const UNREACHABLE = 3
const NO_SUCH_HOST = 1
const NO_SUCH_PORT = 3
const FRAGMENTATION_NEEDED = 4
export const ECHO = 8
const HEADER_BYTES = 8
/** How much of the original packet's payload an error quotes. */
const QUOTED_BYTES = 8
const HOPS = 64

interface Quoted extends Pick<Packet, 'protocol' | 'from' | 'to'> {
  /** The sequence number, if the protocol is TCP. */
  readonly sequence: number
}

/**
 * Returns the reply to a packet that no guest receives: an echo reply or "port unreachable". The
 * caller fills in the MAC addresses.
 */
export function answerTo(packet: Packet): Uint8Array | undefined {
  const { frame, protocol, part, bodyAt } = packet
  if (part !== 'whole' || (protocol === ICMP && frame[bodyAt] !== ECHO)) return undefined
  return protocol === ICMP
    ? replyTo(packet, [ECHO_REPLY], frame.subarray(bodyAt + 1))
    : replyTo(packet, [UNREACHABLE, NO_SUCH_PORT, 0, 0, 0, 0, 0, 0], quoteOf(packet))
}

/** Returns the error that tells the sender of a packet the MTU of the next link (RFC 1191). */
export function tooLong(packet: Packet, mtu: number): Uint8Array {
  const head = [UNREACHABLE, FRAGMENTATION_NEEDED, 0, 0, 0, 0, mtu >> 8, mtu & 0xff]
  return replyTo(packet, head, quoteOf(packet))
}

/** Returns the error that tells the sender of a packet that its destination was unreachable. */
export function hostUnreachable(packet: Packet): Uint8Array {
  return replyTo(packet, [UNREACHABLE, NO_SUCH_HOST, 0, 0, 0, 0, 0, 0], quoteOf(packet))
}

function quoteOf({ frame, bodyAt }: Packet): Uint8Array {
  return frame.subarray(IP_AT, bodyAt + QUOTED_BYTES)
}

function replyTo({ from, to }: Packet, head: readonly number[], rest: Uint8Array): Uint8Array {
  const at = IP_AT + IP_BYTES_MIN
  const answer = new Uint8Array(at + head.length + rest.length)
  answer.set([0x08, 0, 0x45], IP_AT - 2)
  answer.set([HOPS, ICMP], IP_AT + 8)
  viewOf(answer).setUint32(IP_AT + 12, to.address)
  viewOf(answer).setUint32(IP_AT + 16, from.address)
  answer.set(head, at)
  answer.set(rest, at + head.length)
  return seal(answer)
}

/**
 * Returns the protocol and ends of the packet that a "destination unreachable" error quotes, or
 * undefined for other packets. Guests need these errors for path MTU discovery.
 */
export function undelivered({ frame, part, bodyAt }: Packet): Quoted | undefined {
  const at = bodyAt + HEADER_BYTES
  const isWhole = part === 'whole' && frame.length >= at + IP_BYTES_MIN + QUOTED_BYTES
  if (!isWhole || frame[bodyAt] !== UNREACHABLE || frame[at] !== 0x45) return undefined
  if (checksumOf(frame.subarray(bodyAt)) !== 0) return undefined
  const view = viewOf(frame)
  const from = { address: view.getUint32(at + 12), port: view.getUint16(at + IP_BYTES_MIN) }
  const to = { address: view.getUint32(at + 16), port: view.getUint16(at + IP_BYTES_MIN + 2) }
  const sequence = view.getUint32(at + IP_BYTES_MIN + SEQUENCE_AT)
  return { protocol: view.getUint8(at + 9), from, to, sequence }
}

/**
 * Returns a copy of the error that {@link undelivered} parsed, rewritten for the packet's real
 * sender (RFC 5508, 4.2).
 * @param offset - is added to the quoted TCP sequence number
 */
export function undeliveredFor(packet: Packet, { address, port }: End, offset = 0): Uint8Array {
  const frame = new Uint8Array(packet.frame)
  const view = viewOf(frame)
  const at = packet.bodyAt + HEADER_BYTES
  view.setUint32(IP_AT + 16, address)
  view.setUint32(at + 12, address)
  view.setUint16(at + IP_BYTES_MIN, port)
  const sequenceAt = at + IP_BYTES_MIN + SEQUENCE_AT
  view.setUint32(sequenceAt, view.getUint32(sequenceAt) + offset)
  view.setUint16(at + 10, 0)
  view.setUint16(at + 10, checksumOf(frame.subarray(at, at + IP_BYTES_MIN)))
  return seal(frame)
}
