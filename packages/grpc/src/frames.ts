import { FrameSplitter } from '@mycelium/interface/bytes'
import { GrpcError } from './errors.ts'
import type { Message } from './message.ts'

/** The size of the prefix of each message: a compression flag and a 4-byte length. */
const PREFIX_BYTES = 5

/** Encodes a value as a length-prefixed gRPC message. */
export function frameOf(message: Message<unknown, unknown>, value: unknown): Buffer {
  const frame = message.encode(value, PREFIX_BYTES)
  frame[0] = 0
  frame.writeUInt32BE(frame.length - PREFIX_BYTES, 1)
  return frame
}

/**
 * Returns a function that gives the messages that a chunk of a stream completes. It throws a
 * {@link GrpcError} if one is too long or compressed.
 */
export function createMessageSplitter(bytesMax: number): (chunk: Buffer) => Buffer[] {
  const bodyBytesOf = (prefix: DataView): number => {
    if (prefix.getUint8(0) !== 0)
      throw new GrpcError('UNIMPLEMENTED', 'compressed messages are not supported')
    const length = prefix.getUint32(1)
    if (length <= bytesMax) return length
    throw new GrpcError('RESOURCE_EXHAUSTED', `a message of ${length} bytes, at most ${bytesMax}`)
  }
  const splitter = new FrameSplitter({ headerBytes: PREFIX_BYTES, bodyBytesOf, isGrown: true })
  return (chunk) =>
    Array.from(splitter.push(chunk), (body) =>
      Buffer.from(body.buffer, body.byteOffset, body.length),
    )
}
