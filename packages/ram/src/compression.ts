/** zstd compression of whole chunks. */
import { promisify } from 'node:util'
import { constants, zstdCompress, zstdDecompress } from 'node:zlib'
import { HEAD_BYTES } from './constants.ts'
import { FrameError } from './errors.ts'
import type { RamMessage } from './wire.ts'

const compress = promisify(zstdCompress)
const decompress = promisify(zstdDecompress)

/** The fastest level, because checkpoints are limited by the sender's CPU. */
const ZSTD_OPTIONS = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }

/**
 * Compresses a chunk's payload on libuv's thread pool, leaving room for the header.
 *
 * @returns `undefined` if the chunk would not get smaller, or memory is short
 */
export async function pack(chunk: Uint8Array): Promise<Uint8Array | undefined> {
  // If compression fails, the chunk is sent as it is. Dropping it would lose the checkpoint.
  const packed = await compress(chunk.subarray(HEAD_BYTES), ZSTD_OPTIONS).catch(() => undefined)
  if (packed === undefined || packed.byteLength >= chunk.byteLength - HEAD_BYTES) return undefined
  const bytes = new Uint8Array(HEAD_BYTES + packed.byteLength)
  bytes.set(packed, HEAD_BYTES)
  return bytes
}

/**
 * Decompresses a message's payload.
 * @throws {FrameError} if it does not have the announced length
 */
export async function unpack(message: RamMessage): Promise<RamMessage> {
  if (message.type !== 'chunk' && message.type !== 'fill') return message
  const { unpackedBytes, ...rest } = message
  if (unpackedBytes === undefined) return message
  try {
    // The output limit guards against decompression bombs.
    const payload = await decompress(message.payload, { maxOutputLength: unpackedBytes })
    if (payload.byteLength !== unpackedBytes) {
      throw new FrameError(`${payload.byteLength} bytes unpacked, ${unpackedBytes} announced`)
    }
    return { ...rest, payload }
  } catch (cause) {
    if (cause instanceof FrameError) throw cause
    throw new FrameError('the payload does not decompress', { cause })
  }
}
