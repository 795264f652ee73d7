/** The subset of Protocol Buffers that our few messages need, following its "Encoding" guide. */

const VARINT = 0
const BYTES = 2

/** Ten groups of seven bits hold a 64-bit number. */
const VARINT_BYTES_MAX = 10

/** Encodes a number in groups of seven bits, lowest first. `value` must be below 2^31. */
function varint(value: number): number[] {
  const bytes: number[] = []
  for (let rest = value; ; rest >>>= 7) {
    if (rest < 0x80) return [...bytes, rest]
    bytes.push((rest & 0x7f) | 0x80)
  }
}

/** Encodes a bytes field with its number (1 to 15) and length. */
export function bytesField(number: number, bytes: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from([(number << 3) | BYTES, ...varint(bytes.length)]), bytes])
}

type Field = bigint | Uint8Array

/**
 * Returns the first field with this number: bytes as a view, or a varint as a bigint. It returns
 * undefined if there is none, which Protocol Buffers treats as the default value.
 *
 * @throws {RangeError} if `message` is truncated, or has a wire type that etcd's responses do not
 * use
 */
export function findField(message: Uint8Array, number: number): Field | undefined {
  const reader = { message, offset: 0 }
  while (reader.offset < message.length) {
    const tag = Number(readVarint(reader))
    const value = readValue(reader, tag & 7)
    if (tag >>> 3 === number) return value
  }
  return undefined
}

interface Reader {
  readonly message: Uint8Array
  offset: number
}

function readValue(reader: Reader, type: number): Field {
  if (type !== VARINT && type !== BYTES) throw new RangeError(`message has a field of type ${type}`)
  const value = readVarint(reader)
  if (type === VARINT) return value
  const end = reader.offset + Number(value)
  if (end > reader.message.length) throw new RangeError('message is cut off')
  const bytes = reader.message.subarray(reader.offset, end)
  reader.offset = end
  return bytes
}

function readVarint(reader: Reader): bigint {
  let value = 0n
  for (let count = 0; count < VARINT_BYTES_MAX; count++) {
    const byte = reader.message[reader.offset++]
    if (byte === undefined) throw new RangeError('message is cut off')
    value |= BigInt(byte & 0x7f) << BigInt(7 * count)
    if (byte < 0x80) return value
  }
  throw new RangeError(`message has a varint of more than ${VARINT_BYTES_MAX} bytes`)
}
