/** zstd compression of whole messages, on libuv's thread pool. */
import { promisify } from 'node:util'
import { constants, zstdCompress, zstdDecompress } from 'node:zlib'
import { FrameError } from './errors.ts'
import type { RamMessage } from './wire.ts'

const compressBytes = promisify(zstdCompress)
const decompressBytes = promisify(zstdDecompress)

/** The fastest level, because checkpoints are limited by the sender's CPU. */
const ZSTD_PARAMETERS = { [constants.ZSTD_c_compressionLevel]: 1 }

/** Node returns to the event loop whenever its output buffer is full, so one should hold all. */
const chunkSizeFor = (bytes: number): number => bytes + constants.Z_MIN_CHUNK

/**
 * Compresses a message's payload, and returns it after room for a header.
 *
 * @returns `undefined` if the message would not get smaller, or memory is short
 */
export async function compress(
  payload: Uint8Array,
  headBytes: number,
): Promise<Uint8Array | undefined> {
  const options = { params: ZSTD_PARAMETERS, chunkSize: chunkSizeFor(payload.byteLength) }
  // If compression fails, the message is sent as it is. Dropping it would lose the checkpoint.
  const compressed = await compressBytes(payload, options).catch(() => undefined)
  if (compressed === undefined || compressed.byteLength >= payload.byteLength) return undefined
  const bytes = new Uint8Array(headBytes + compressed.byteLength)
  bytes.set(compressed, headBytes)
  return bytes
}

/** @throws {FrameError} if the result does not have the announced length */
export async function decompress(compressed: Uint8Array, length: number): Promise<Uint8Array> {
  // The output limit guards against decompression bombs.
  const options = { maxOutputLength: Math.max(length, 1), chunkSize: chunkSizeFor(length) }
  const bytes = await decompressBytes(compressed, options).catch((cause: unknown) => {
    throw new FrameError('the payload does not decompress', { cause })
  })
  if (bytes.byteLength === length) return bytes
  throw new FrameError(`${bytes.byteLength} bytes unpacked, ${length} announced`)
}

/** Decompresses a message's payload, if it is compressed. Throws like {@link decompress}. */
export async function decompressPayload(message: RamMessage): Promise<RamMessage> {
  if (message.type !== 'chunk' && message.type !== 'fill') return message
  const { unpackedBytes, ...rest } = message
  if (unpackedBytes === undefined) return message
  return { ...rest, payload: await decompress(message.payload, unpackedBytes) }
}
