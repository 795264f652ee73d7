/** Adds and removes the VLAN tag (IEEE 802.1Q) by which two cards share one stream of frames. */
import { takeFrames } from './frame-stream.ts'

const LENGTH_BYTES = 4
/** The tag follows the two MAC addresses. */
const TAG_AT = 12
const TAG_BYTES = 4
const TAG_TYPE = 0x81_00_00_00

/** Returns length-prefixed frames with the tag. It drops those that have no addresses. */
export function addTag(frames: Uint8Array, vlan: number): Uint8Array {
  const tag = new Uint8Array(TAG_BYTES)
  new DataView(tag.buffer).setUint32(0, TAG_TYPE + vlan)
  const parts: (readonly Uint8Array[])[] = []
  takeFrames(frames, (start, end) => {
    const at = start + TAG_AT
    if (at <= end) parts.push([frames.subarray(start, at), tag, frames.subarray(at, end)])
    return true
  })
  return joinFrames(parts)
}

/** Separates the length-prefixed frames that have the tag, and removes it from them. */
export function splitByTag(
  frames: Uint8Array,
  vlan: number,
): { readonly untagged: Uint8Array; readonly others: readonly Uint8Array[] } {
  const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
  const parts: (readonly Uint8Array[])[] = []
  const others = takeFrames(frames, (start, end) => {
    const at = start + TAG_AT
    if (at + TAG_BYTES > end || view.getUint32(at) !== TAG_TYPE + vlan) return false
    parts.push([frames.subarray(start, at), frames.subarray(at + TAG_BYTES, end)])
    return true
  })
  return { untagged: joinFrames(parts), others }
}

/** Joins frames, each of which is given in parts, and writes their length prefixes. */
function joinFrames(frames: readonly (readonly Uint8Array[])[]): Uint8Array {
  const bytesOf = (parts: readonly Uint8Array[]): number =>
    parts.reduce((sum, { length }) => sum + length, 0)
  const joined = new Uint8Array(frames.length * LENGTH_BYTES + bytesOf(frames.flat()))
  const view = new DataView(joined.buffer)
  let at = 0
  for (const parts of frames) {
    view.setUint32(at, bytesOf(parts))
    at += LENGTH_BYTES
    for (const part of parts) {
      joined.set(part, at)
      at += part.length
    }
  }
  return joined
}
