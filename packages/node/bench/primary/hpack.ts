/**
 * The subset of HPACK (RFC 7541) that gRPC needs. Neither end uses the dynamic table: we announce a
 * size of 0, and send only literals.
 */

/** The size of the static table (appendix A), followed by the indexes used here. */
const STATIC_FIELDS = 61
const METHOD_POST = 3
const SCHEME_HTTP = 6
const AUTHORITY = 1
const PATH = 4
const CONTENT_TYPE = 31

/** The name `grpc-status`, in plain text and in the Huffman code of appendix B. */
const GRPC_STATUS = Buffer.from('grpc-status')
const GRPC_STATUS_HUFFMAN = Buffer.from('9acac8b21234da8f', 'hex')

/** The maximum size of an encoded integer. Integers here are lengths within a frame. */
const INTEGER_BYTES_MAX = 4

/** Encodes the headers of a call. Both arguments must be shorter than 127 characters. */
export function encodeRequest(authority: string, path: string): Buffer {
  return Buffer.concat([
    Buffer.from([0x80 | METHOD_POST, 0x80 | SCHEME_HTTP, AUTHORITY]),
    text(authority),
    Buffer.from([PATH]),
    text(path),
    Buffer.from([0x0f, CONTENT_TYPE - 0x0f]), // the index exceeds the 4-bit prefix
    text('application/grpc'),
    Buffer.from([0]),
    text('te'),
    text('trailers'),
  ])
}

function text(characters: string): Buffer {
  return Buffer.concat([Buffer.from([characters.length]), Buffer.from(characters)])
}

/**
 * Returns the value of `grpc-status` in a header block, or undefined if it has none.
 *
 * @throws {RangeError} if `block` is truncated, or uses a dynamic table
 */
export function findGrpcStatus(block: Buffer): string | undefined {
  const reader = { block, offset: 0 }
  while (reader.offset < block.length) {
    const first = block[reader.offset] ?? 0
    if (first >= 0x80) {
      if (readInteger(reader, 7) > STATIC_FIELDS) throw new RangeError('block uses a dynamic table')
    } else if (first >>> 5 === 1) {
      readInteger(reader, 5) // the size of the dynamic table
    } else {
      const isNamed = readInteger(reader, first >= 0x40 ? 6 : 4) === 0
      const isStatus = isNamed && isGrpcStatus(readText(reader))
      const value = readText(reader)
      // '0' is never Huffman-coded
      if (isStatus) return value.isHuffman ? 'unread' : value.bytes.toString()
    }
  }
  return undefined
}

function isGrpcStatus({ bytes, isHuffman }: Text): boolean {
  return bytes.equals(isHuffman ? GRPC_STATUS_HUFFMAN : GRPC_STATUS)
}

interface Text {
  readonly bytes: Buffer
  readonly isHuffman: boolean
}

interface Reader {
  readonly block: Buffer
  offset: number
}

function readText(reader: Reader): Text {
  const isHuffman = (reader.block[reader.offset] ?? 0) >= 0x80
  const length = readInteger(reader, 7)
  const start = reader.offset
  reader.offset += length
  if (reader.offset > reader.block.length) throw new RangeError('block is cut off')
  return { bytes: reader.block.subarray(start, reader.offset), isHuffman }
}

/**
 * Reads an integer (section 5.1).
 * @param bits - the size of its prefix in the first byte
 */
function readInteger(reader: Reader, bits: number): number {
  const mask = 2 ** bits - 1
  let value = readByte(reader) & mask
  if (value < mask) return value
  for (let count = 0; count < INTEGER_BYTES_MAX; count++) {
    const byte = readByte(reader)
    value += (byte & 0x7f) * 2 ** (7 * count)
    if (byte < 0x80) return value
  }
  throw new RangeError(`block has an integer of more than ${INTEGER_BYTES_MAX} bytes`)
}

function readByte(reader: Reader): number {
  const byte = reader.block[reader.offset++]
  if (byte === undefined) throw new RangeError('block is cut off')
  return byte
}
