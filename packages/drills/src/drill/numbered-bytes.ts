/** Test data of ascending 32-bit little-endian numbers, so that each word shows its position. */

const NUMBER_BYTES = 4

/** Returns `size` bytes from `offset` on. Both must be multiples of 4. */
export function numberedBytes(offset: number, size: number): Buffer {
  const bytes = Buffer.allocUnsafe(size)
  const first = offset / NUMBER_BYTES
  for (let at = 0; at < size; at += NUMBER_BYTES) bytes.writeUInt32LE(first + at / NUMBER_BYTES, at)
  return bytes
}

/** Checks that these are the bytes from `offset` on, at any alignment. */
export function areNumbered(bytes: Uint8Array, offset: number): boolean {
  return bytes.every((byte, index) => {
    const at = offset + index
    const number = Math.floor(at / NUMBER_BYTES)
    return byte === ((number >>> (8 * (at % NUMBER_BYTES))) & 0xff)
  })
}
