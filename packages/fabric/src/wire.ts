/**
 * Frames of a transport's stream, big-endian:
 *
 * | bytes | what                                                     |
 * | ----- | -------------------------------------------------------- |
 * | 4     | length of the rest, 1..9 + the longest message           |
 * | 1     | kind                                                     |
 * | 8     | request ID; absent in a one-way message                  |
 * | rest  | payload; the code in a refusal; nothing in a cancel      |
 */
import { FabricFrameError } from './errors.ts'

export const FrameKind = {
  message: 0,
  question: 1,
  answer: 2,
  refusal: 3,
  cancel: 4,
} as const

export type Frame =
  | { readonly kind: 'message'; readonly bytes: Uint8Array }
  | { readonly kind: 'question' | 'answer'; readonly id: bigint; readonly bytes: Uint8Array }
  | { readonly kind: 'refusal'; readonly id: bigint; readonly code: string }
  | { readonly kind: 'cancel'; readonly id: bigint }

const LENGTH_BYTES = 4
const KIND_BYTES = 1
const ID_BYTES = 8

/** The maximum size of a frame's header. */
export const FRAME_OVERHEAD_BYTES: number = LENGTH_BYTES + KIND_BYTES + ID_BYTES

/** The allowed refusal codes, so that a peer cannot put arbitrary text into a log. */
const CODE = /^[A-Z][A-Z0-9_]{0,63}$/

export function isRefusalCode(code: unknown): code is string {
  return typeof code === 'string' && CODE.test(code)
}

/** Encodes a frame into a new buffer, copying `parts`. */
export function encodeFrame(
  kind: keyof typeof FrameKind,
  id: bigint | undefined,
  parts: readonly Uint8Array[],
): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0)
  const headBytes = KIND_BYTES + (id === undefined ? 0 : ID_BYTES)
  // Short buffers come from Node's pool. Every byte is overwritten below.
  const frame = Buffer.allocUnsafe(LENGTH_BYTES + headBytes + length)
  frame.writeUInt32BE(headBytes + length)
  frame[LENGTH_BYTES] = FrameKind[kind]
  if (id !== undefined) frame.writeBigUInt64BE(id, LENGTH_BYTES + KIND_BYTES)
  let offset = LENGTH_BYTES + headBytes
  for (const part of parts) {
    frame.set(part, offset)
    offset += part.length
  }
  return frame
}

/** Splits a byte stream into frames. It buffers one frame at most, after checking its length. */
export class FrameReader {
  readonly #messageBytesMax: number
  readonly #head = Buffer.alloc(LENGTH_BYTES)
  #headFilled = 0
  #body: Uint8Array | undefined
  #bodyFilled = 0

  constructor({ messageBytesMax }: { readonly messageBytesMax: number }) {
    this.#messageBytesMax = messageBytesMax
  }

  /** True if a frame is partly read. */
  get isInside(): boolean {
    return this.#headFilled > 0
  }

  /**
   * Yields the frames that `chunk` completes, each in its own buffer.
   *
   * @throws `ERR_FABRIC_FRAME`, after which the stream is unusable
   */
  *push(chunk: Uint8Array): Generator<Frame> {
    let rest = chunk
    while (rest.length > 0) {
      if (this.#body === undefined) {
        const taken = rest.subarray(0, LENGTH_BYTES - this.#headFilled)
        this.#head.set(taken, this.#headFilled)
        this.#headFilled += taken.length
        rest = rest.subarray(taken.length)
        if (this.#headFilled === LENGTH_BYTES) this.#begin()
        continue
      }
      const taken = rest.subarray(0, this.#body.length - this.#bodyFilled)
      this.#body.set(taken, this.#bodyFilled)
      this.#bodyFilled += taken.length
      rest = rest.subarray(taken.length)
      if (this.#bodyFilled < this.#body.length) continue
      const body = this.#body
      this.#body = undefined
      this.#headFilled = 0
      const frame = decodeBody(body)
      if ('bytes' in frame && frame.bytes.length > this.#messageBytesMax) {
        throw new FabricFrameError(`a message of ${frame.bytes.length} bytes`)
      }
      yield frame
    }
  }

  #begin(): void {
    const length = this.#head.readUInt32BE()
    const bytesMax = KIND_BYTES + ID_BYTES + this.#messageBytesMax
    if (length < KIND_BYTES || length > bytesMax) {
      throw new FabricFrameError(`${length} bytes, allowed are 1..${bytesMax}`)
    }
    this.#body = new Uint8Array(length)
    this.#bodyFilled = 0
  }
}

function decodeBody(body: Uint8Array): Frame {
  const [kind] = body
  if (kind === FrameKind.message) return { kind: 'message', bytes: body.subarray(KIND_BYTES) }
  if (body.length < KIND_BYTES + ID_BYTES)
    throw new FabricFrameError('too short for its request ID')
  const id = new DataView(body.buffer).getBigUint64(KIND_BYTES)
  const bytes = body.subarray(KIND_BYTES + ID_BYTES)
  switch (kind as number) {
    case FrameKind.question:
      return { kind: 'question', id, bytes }
    case FrameKind.answer:
      return { kind: 'answer', id, bytes }
    case FrameKind.refusal:
      return { kind: 'refusal', id, code: decodeCode(bytes) }
    case FrameKind.cancel:
      if (bytes.length > 0) throw new FabricFrameError('a cancel with content')
      return { kind: 'cancel', id }
    default:
      throw new FabricFrameError(`unknown kind ${kind}`)
  }
}

function decodeCode(bytes: Uint8Array): string {
  const code = new TextDecoder('latin1').decode(bytes)
  if (!isRefusalCode(code)) throw new FabricFrameError('a refusal without a proper code')
  return code
}
