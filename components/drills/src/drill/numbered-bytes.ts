/** Test data of ascending 32-bit little-endian numbers, so that each word shows its position. */

const NUMBER_BYTES = 4

/** Returns `size` bytes from `offset` on. Both must be multiples of 4. */
export function numberedBytes(offset: number, size: number): Buffer {
  const bytes = Buffer.allocUnsafe(size)
  const first = offset / NUMBER_BYTES
  const view = new DataView(bytes.buffer, bytes.byteOffset, size)
  for (let at = 0; at < size; at += NUMBER_BYTES)
    view.setUint32(at, first + at / NUMBER_BYTES, true)
  return bytes
}

/** Checks that these are the bytes from `offset` on, at any alignment. */
export function areNumbered(bytes: Uint8Array, offset: number): boolean {
  const skipped = offset % NUMBER_BYTES
  const end = skipped + bytes.length
  const expected = numberedBytes(offset - skipped, Math.ceil(end / NUMBER_BYTES) * NUMBER_BYTES)
  return expected.subarray(skipped, end).equals(bytes)
}
