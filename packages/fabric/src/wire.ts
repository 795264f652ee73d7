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
import { FrameSplitter, totalLength } from '@mycelium/interface/bytes'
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
  const length = totalLength(parts)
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

/**
 * Returns a function that yields the frames that a chunk of a stream completes, each in its own
 * buffer. It throws `ERR_FABRIC_FRAME`, after which the stream is unusable.
 */
export function createFrameDecoder({
  messageBytesMax,
}: {
  readonly messageBytesMax: number
}): (chunk: Uint8Array) => Generator<Frame> {
  const bytesMax = KIND_BYTES + ID_BYTES + messageBytesMax
  const bodyBytesOf = (header: DataView): number => {
    const length = header.getUint32(0)
    if (length >= KIND_BYTES && length <= bytesMax) return length
    throw new FabricFrameError(`${length} bytes, allowed are 1..${bytesMax}`)
  }
  const splitter = new FrameSplitter({ headerBytes: LENGTH_BYTES, bodyBytesOf, isCopied: true })
  return function* (chunk) {
    for (const body of splitter.push(chunk)) {
      const frame = decodeBody(body)
      if ('bytes' in frame && frame.bytes.length > messageBytesMax) {
        throw new FabricFrameError(`a message of ${frame.bytes.length} bytes`)
      }
      yield frame
    }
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
