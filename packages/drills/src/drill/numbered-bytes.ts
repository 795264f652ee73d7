/** Numbers of 32 bits, little-endian, from 0 on: every byte of a long download says where it is. */

const NUMBER_BYTES = 4

/** The bytes from `offset` on, both in whole numbers. */
export function numberedBytes(offset: number, size: number): Buffer {
  const bytes = Buffer.allocUnsafe(size)
  const first = offset / NUMBER_BYTES
  for (let at = 0; at < size; at += NUMBER_BYTES) bytes.writeUInt32LE(first + at / NUMBER_BYTES, at)
  return bytes
}

/** Whether these are the bytes from `offset` on, wherever they were cut. */
export function areNumbered(bytes: Uint8Array, offset: number): boolean {
  return bytes.every((byte, index) => {
    const at = offset + index
    const number = Math.floor(at / NUMBER_BYTES)
    return byte === ((number >>> (8 * (at % NUMBER_BYTES))) & 0xff)
  })
}
