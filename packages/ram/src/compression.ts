/** zstd compression of whole messages, on libuv's thread pool. */
import { finished } from 'node:stream/promises'
import { promisify } from 'node:util'
import { constants, createZstdCompress, zstdDecompress } from 'node:zlib'
import { FrameError } from './errors.ts'
import type { RamMessage } from './wire.ts'

const decompressBytes = promisify(zstdDecompress)

/** The fastest level, because checkpoints are limited by the sender's CPU. */
const ZSTD_PARAMETERS = { [constants.ZSTD_c_compressionLevel]: 1 }

/** Node returns to the event loop whenever its output buffer is full, so one should hold all. */
const chunkSizeFor = (bytes: number): number => bytes + constants.Z_MIN_CHUNK

/**
 * Takes the output buffer away from Node's stream, without a copy. Only a full collection frees
 * that stream, and buffers that waited with it would cause one even in an idle process.
 */
function takeOutput(output: Buffer, chunkSize: number): Buffer {
  const { buffer, byteOffset, byteLength } = output
  // A small output is part of a pool.
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength !== chunkSize) return output
  return Buffer.from(buffer.transfer(), byteOffset, byteLength)
}

/**
 * Compresses a message's payload, and returns it after room for a header.
 *
 * @returns `undefined` if the message would not get smaller, or memory is short
 */
export async function compress(
  payload: Uint8Array,
  headBytes: number,
): Promise<Uint8Array | undefined> {
  const chunkSize = chunkSizeFor(payload.byteLength)
  // If compression fails, the message is sent as it is. Dropping it would lose the checkpoint.
  const parts = await compressToParts(payload, chunkSize).catch(() => [])
  const length = parts.reduce((sum, { byteLength }) => sum + byteLength, 0)
  const hasShrunk = length > 0 && length < payload.byteLength
  const bytes = hasShrunk ? new Uint8Array(headBytes + length) : undefined
  let at = headBytes
  for (const part of parts) {
    bytes?.set(part, at)
    at += part.byteLength
  }
  for (const part of parts) takeOutput(part, chunkSize)
  return bytes
}

/** Node's `zstdCompress` would return a copy, and leave its output buffer out of reach. */
async function compressToParts(payload: Uint8Array, chunkSize: number): Promise<Buffer[]> {
  const parts: Buffer[] = []
  const stream = createZstdCompress({ params: ZSTD_PARAMETERS, chunkSize })
  await finished(stream.on('data', (part: Buffer) => parts.push(part)).end(payload))
  return parts
}

/** @throws {FrameError} if the result does not have the announced length */
export async function decompress(compressed: Uint8Array, length: number): Promise<Uint8Array> {
  // The output limit guards against decompression bombs.
  const options = { maxOutputLength: Math.max(length, 1), chunkSize: chunkSizeFor(length) }
  const bytes = await decompressBytes(compressed, options).catch((cause: unknown) => {
    throw new FrameError('the payload does not decompress', { cause })
  })
  if (bytes.byteLength === length) return takeOutput(bytes, options.chunkSize)
  throw new FrameError(`${bytes.byteLength} bytes unpacked, ${length} announced`)
}

/** Decompresses a message's payload, if it is compressed. Throws like {@link decompress}. */
export async function decompressPayload(message: RamMessage): Promise<RamMessage> {
  if (message.type !== 'chunk' && message.type !== 'fill') return message
  const { unpackedBytes, ...rest } = message
  if (unpackedBytes === undefined) return message
  return { ...rest, payload: await decompress(message.payload, unpackedBytes) }
}
