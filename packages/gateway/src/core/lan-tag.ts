/**
 * The frames of a guest's card on the LAN share the port of its first card, and with it output
 * commit and replay. Between host and gateway they have a VLAN tag.
 */
import { concatBytes } from '@mycelium/interface/bytes'
import { uint16At } from './tcp-segment.ts'
import { isTagged } from './vlan-switch.ts'

/** The VLAN id of those frames. IEEE 802.1Q reserves it, so no network has it. */
export const LAN_DEVICE_VLAN = 0xfff
const TAG_AT = 12
const TAG = Uint8Array.of(0x81, 0, LAN_DEVICE_VLAN >> 8, LAN_DEVICE_VLAN & 0xff)

export function hasLanTag(frame: Uint8Array): boolean {
  return isTagged(frame) && uint16At(frame, TAG_AT + 2) === LAN_DEVICE_VLAN
}

export function withLanTag(frame: Uint8Array): Uint8Array {
  return concatBytes([frame.subarray(0, TAG_AT), TAG, frame.subarray(TAG_AT)])
}

export function withoutLanTag(tagged: Uint8Array): Uint8Array {
  const frame = new Uint8Array(tagged.subarray(TAG.length))
  frame.set(tagged.subarray(0, TAG_AT))
  return frame
}
