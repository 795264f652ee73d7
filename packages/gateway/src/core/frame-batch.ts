/**
 * Batches of Ethernet frames. Each frame has a 4-byte big-endian length prefix, as on QEMU's
 * sockets and in the gateway protocol.
 */
import { joinBytes } from '@mycelium/interface/bytes'
import { FRAME_BYTES_MAX, FRAME_BYTES_MIN } from '../constants.ts'
import { GatewayMessageError } from '../errors.ts'

/** The size of a frame's length prefix. */
export const LENGTH_BYTES = 4

/** One or more length-prefixed frames in one array. */
export interface FrameBatch {
  readonly bytes: Uint8Array
  /** The number of frames, at least one. */
  readonly count: number
}

/** Reads the length prefix at offset `at`. */
function lengthAt(bytes: Uint8Array, at: number): number {
  const byte = (index: number): number => bytes[at + index] ?? 0
  return byte(0) * 2 ** 24 + byte(1) * 2 ** 16 + byte(2) * 2 ** 8 + byte(3)
}

/** Returns the offset at which the last complete frame of a partly read stream ends. */
export function wholeFrames(bytes: Uint8Array): number {
  for (let at = 0; ;) {
    const end = at + LENGTH_BYTES + lengthAt(bytes, at)
    if (at + LENGTH_BYTES > bytes.length || end > bytes.length) return at
    at = end
  }
}

/**
 * Returns `bytes` as a batch, after checking that all frames are complete and of valid length.
 *
 * @throws {GatewayMessageError} `ERR_GATEWAY_MESSAGE`
 */
export function readBatch(bytes: Uint8Array): FrameBatch {
  const batch = countFrames(bytes)
  const isPassing = selectFrames(batch, hasValidLength)?.count === batch.count
  if (!isPassing)
    throw new GatewayMessageError(`a batch of ${batch.count} frames has one of invalid length`)
  return batch
}

/**
 * Returns the frames of valid length and drops the others, since a guest may send anything.
 *
 * @throws {GatewayMessageError} `ERR_GATEWAY_MESSAGE`: the last frame is truncated
 */
export function validFrames(bytes: Uint8Array): FrameBatch | undefined {
  return selectFrames(countFrames(bytes), hasValidLength)
}

function hasValidLength({ length }: Uint8Array): boolean {
  return length >= FRAME_BYTES_MIN && length <= FRAME_BYTES_MAX
}

function countFrames(bytes: Uint8Array): FrameBatch {
  let count = 0
  let at = 0
  for (; at < bytes.length; count++) at += LENGTH_BYTES + lengthAt(bytes, at)
  if (at !== bytes.length) throw new GatewayMessageError('the last frame of a batch is truncated')
  return { bytes, count }
}

/**
 * Filters a batch, calling `keep` in order. Returns undefined if no frame is kept. Adjacent frames
 * are not copied.
 */
export function selectFrames(
  batch: FrameBatch,
  keep: (frame: Uint8Array) => boolean,
): FrameBatch | undefined {
  const { bytes } = batch
  const runs: Uint8Array[] = []
  let runStart = 0
  let count = 0
  for (let at = 0; at < bytes.length;) {
    const end = at + LENGTH_BYTES + lengthAt(bytes, at)
    if (keep(bytes.subarray(at + LENGTH_BYTES, end))) count++
    else {
      if (runStart < at) runs.push(bytes.subarray(runStart, at))
      runStart = end
    }
    at = end
  }
  if (count === 0) return undefined
  if (count === batch.count) return batch
  if (runStart < bytes.length) runs.push(bytes.subarray(runStart))
  return { bytes: joinBytes(runs), count }
}

/** Iterates over the frames in `bytes` without copying. All frames must be complete. */
export function* framesIn(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length;) {
    const start = at + LENGTH_BYTES
    at = start + lengthAt(bytes, at)
    yield bytes.subarray(start, at)
  }
}

/** Joins frames into one array with length prefixes. Each frame must be shorter than 64 KiB. */
export function batchOf(frames: readonly Uint8Array[]): Uint8Array {
  return joinBytes(
    frames.flatMap((frame) => [Uint8Array.of(0, 0, frame.length >> 8, frame.length), frame]),
  )
}
