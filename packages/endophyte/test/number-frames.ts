/** Frames that carry a number, from and to one guest. */

const GUEST_MAC = [0x52, 0x54, 0, 0, 0, 1]
const GUEST_ADDRESS = [10, 0, 0, 1]
/** The guest's addresses, as a gateway needs them. */
export const GUEST_NETWORK = { mac: '52:54:00:00:00:01', addresses: ['10.0.0.1'] }

const HEAD_BYTES = 4
const FRAME_BYTES = 60
const NUMBER_AT: number = HEAD_BYTES + 34

/**
 * Builds a length-prefixed IPv4 frame from the guest to itself, which is valid in both directions.
 */
export function frameOf(number: number): Uint8Array {
  const frame = new Uint8Array(HEAD_BYTES + FRAME_BYTES)
  const view = new DataView(frame.buffer)
  view.setUint32(0, FRAME_BYTES)
  frame.set([...GUEST_MAC, ...GUEST_MAC, 0x08, 0x00], HEAD_BYTES)
  frame.set(GUEST_ADDRESS, HEAD_BYTES + 26)
  view.setFloat64(NUMBER_AT, number)
  return frame
}

export function numbersIn(frames: Uint8Array): readonly number[] {
  const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
  const numbers: number[] = []
  for (let at = 0; at < frames.length; at += HEAD_BYTES + FRAME_BYTES) {
    numbers.push(view.getFloat64(at + NUMBER_AT))
  }
  return numbers
}
