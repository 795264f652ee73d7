/**
 * A packed message: a 24-byte header, then a body. Integers are little-endian.
 *
 * | offset | bytes | field |
 * | --- | --- | --- |
 * | 0 | 4 | `MPAK` |
 * | 4 | 4 | flags. 1: the body has steps, and is otherwise the original; 2: it is compressed |
 * | 8 | 4 | bytes of the original |
 * | 12 | 4 | bytes of the body before compression with zstd |
 * | 16 | 8 | XXH3-64 of the original |
 *
 * native/src/core/packing.h has the format of the steps. A message whose original has no bytes
 * empties the window.
 */
import { viewOf } from '@mycelium/interface/bytes'
import { MESSAGE_BYTES_MAX } from '../constants.ts'
import { FrameError } from '../errors.ts'

export const PACKED_HEAD_BYTES = 24
/** The most bytes by which steps are longer than their original: `kPackingExtraBytes`. */
export const STEPS_EXTRA_BYTES = 4
const MAGIC = 0x4b41504d // 'MPAK'
const HAS_STEPS = 1
const IS_COMPRESSED = 2

export interface PackedHead {
  readonly hasSteps: boolean
  readonly isCompressed: boolean
  readonly originalBytes: number
  readonly bodyBytes: number
  readonly checksum: bigint
}

/** Writes a header into the space reserved at the start of `bytes`. */
export function writePackedHead(bytes: Uint8Array, head: PackedHead): void {
  const view = viewOf(bytes)
  view.setUint32(0, MAGIC, true)
  view.setUint32(4, (head.hasSteps ? HAS_STEPS : 0) | (head.isCompressed ? IS_COMPRESSED : 0), true)
  view.setUint32(8, head.originalBytes, true)
  view.setUint32(12, head.bodyBytes, true)
  view.setBigUint64(16, head.checksum, true)
}

/**
 * Returns the header of a packed message, or undefined for any other message.
 * @throws {FrameError} `ERR_RAM_FRAME`
 */
export function readPackedHead(bytes: Uint8Array): PackedHead | undefined {
  const view = viewOf(bytes)
  if (bytes.byteLength < PACKED_HEAD_BYTES || view.getUint32(0, true) !== MAGIC) return undefined
  const flags = view.getUint32(4, true)
  const [originalBytes, bodyBytes] = [view.getUint32(8, true), view.getUint32(12, true)]
  const isValid =
    originalBytes <= MESSAGE_BYTES_MAX && bodyBytes <= originalBytes + STEPS_EXTRA_BYTES
  if (!isValid || flags > (HAS_STEPS | IS_COMPRESSED)) {
    throw new FrameError(`flags ${flags} with ${bodyBytes} packed bytes for ${originalBytes}`)
  }
  return {
    hasSteps: (flags & HAS_STEPS) > 0,
    isCompressed: (flags & IS_COMPRESSED) > 0,
    originalBytes,
    bodyBytes,
    checksum: view.getBigUint64(16, true),
  }
}
