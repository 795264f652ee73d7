/** Splits IPv4 packets that exceed the MTU of a link (RFC 791, section 3.2). */
import { viewOf } from '@mycelium/interface/bytes'
import { checksumOf, IP_AT, type Packet } from './packet.ts'

const FLAGS_AT = IP_AT + 6
const DONT_FRAGMENT = 0x4000
const MORE_FRAGMENTS = 0x2000
/** Fragment offsets count in units of this many bytes. */
const UNIT_BYTES = 8

/**
 * Returns the fragments of a packet, which may be a fragment itself. It is undefined if the sender
 * has forbidden fragmentation.
 *
 * @param mtu - at least 68, the minimum of IPv4
 */
export function fragmentsOf({ frame, bodyAt }: Packet, mtu: number): Uint8Array[] | undefined {
  const flags = viewOf(frame).getUint16(FLAGS_AT)
  if ((flags & DONT_FRAGMENT) !== 0) return undefined
  const step = Math.floor((mtu - (bodyAt - IP_AT)) / UNIT_BYTES) * UNIT_BYTES
  const fragments: Uint8Array[] = []
  for (let at = bodyAt; at < frame.length; at += step) {
    const data = frame.subarray(at, at + step)
    const fragment = new Uint8Array(bodyAt + data.length)
    fragment.set(frame.subarray(0, bodyAt))
    fragment.set(data, bodyAt)
    const view = viewOf(fragment)
    const more = at + step < frame.length ? MORE_FRAGMENTS : 0
    view.setUint16(IP_AT + 2, fragment.length - IP_AT)
    view.setUint16(FLAGS_AT, (flags + (at - bodyAt) / UNIT_BYTES) | more)
    view.setUint16(IP_AT + 10, 0)
    view.setUint16(IP_AT + 10, checksumOf(fragment.subarray(IP_AT, bodyAt)))
    fragments.push(fragment)
  }
  return fragments
}
