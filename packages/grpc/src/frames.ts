/** The size of the prefix of each message: a compression flag and a 4-byte length. */
import { GrpcError } from './errors.ts'
import type { Message } from './message.ts'

const PREFIX_BYTES = 5

/** Encodes a value as a length-prefixed gRPC message. */
export function frameOf(message: Message<unknown, unknown>, value: unknown): Buffer {
  const frame = message.encode(value, PREFIX_BYTES)
  frame[0] = 0
  frame.writeUInt32BE(frame.length - PREFIX_BYTES, 1)
  return frame
}

/** Splits a byte stream into gRPC messages. */
export class FrameReader {
  readonly #bytesMax: number
  #chunks: Buffer[] = []
  #bytes = 0
  #wanted = PREFIX_BYTES

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /**
   * Returns the messages that this chunk completes.
   * @throws {GrpcError} a message is too long or compressed
   */
  read(chunk: Buffer): Buffer[] {
    this.#chunks.push(chunk)
    this.#bytes += chunk.length
    if (this.#bytes < this.#wanted) return []
    let rest = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const messages: Buffer[] = []
    for (;;) {
      this.#wanted = PREFIX_BYTES + (rest.length < PREFIX_BYTES ? 0 : this.#lengthOf(rest))
      if (rest.length < this.#wanted) break
      messages.push(rest.subarray(PREFIX_BYTES, this.#wanted))
      rest = rest.subarray(this.#wanted)
    }
    this.#chunks = rest.length === 0 ? [] : [rest]
    this.#bytes = rest.length
    return messages
  }

  #lengthOf(frame: Buffer): number {
    if (frame[0] !== 0)
      throw new GrpcError('UNIMPLEMENTED', 'compressed messages are not supported')
    const length = frame.readUInt32BE(1)
    if (length <= this.#bytesMax) return length
    const why = `a message of ${length} bytes, at most ${this.#bytesMax}`
    throw new GrpcError('RESOURCE_EXHAUSTED', why)
  }
}
