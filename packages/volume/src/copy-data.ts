import { setImmediate as nextTurn } from 'node:timers/promises'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'

/** The size of one read and write. */
const COPY_BYTES = 2 ** 20
/** How far ahead one extent query looks. */
const AHEAD_BYTES = 64 * 2 ** 20
/** The most data between two flushes, so that none takes long enough to look like a hang. */
const UNFLUSHED_BYTES_MAX = 128 * 2 ** 20

export interface CopyOptions extends AbortOptions {
  /** Is called after each part of the source, empty or not. */
  readonly onProgress?: (doneBytes: number) => void
  /** Is called when the target durably has everything before this offset. The copy waits for it. */
  readonly onFlushed?: (doneBytes: number) => Promise<void>
  /**
   * The offset at which to resume, which `onFlushed` gave. The source must not have changed since.
   * @default 0
   */
  readonly fromBytes?: number
}

/**
 * Copies a volume to the start of one that holds only zeroes, and flushes that. It skips the empty
 * parts. Rejects with the errors of the volumes, and with a `RangeError` if the target is smaller.
 */
export async function copyData(
  source: BlockVolume,
  target: BlockVolume,
  { onProgress, onFlushed, fromBytes = 0, ...options }: CopyOptions = {},
): Promise<void> {
  checkType('source', source, ['read', 'extents'])
  checkType('target', target, ['write'])
  const { sizeBytes } = source
  if (target.sizeBytes < sizeBytes)
    throw new RangeError(`target must have ${sizeBytes} bytes or more, got ${target.sizeBytes}`)
  const [buffer, zeroes] = [Buffer.alloc(COPY_BYTES), Buffer.alloc(COPY_BYTES)]
  let unflushedBytes = 0
  for (let offset = fromBytes; offset < sizeBytes; onProgress?.(offset)) {
    const restBytes = sizeBytes - offset
    const [extent] = await source.extents(offset, Math.min(AHEAD_BYTES, restBytes), options)
    if (extent !== undefined && extent.kind !== 'data') {
      offset += extent.length
      await nextTurn() // skipping terabytes must not keep leases from being renewed
      continue
    }
    const part = buffer.subarray(0, restBytes)
    await source.read(offset, part, options)
    if (!part.equals(zeroes.subarray(0, restBytes))) await target.write(offset, part, options)
    offset += part.length
    unflushedBytes += part.length
    if (unflushedBytes < UNFLUSHED_BYTES_MAX) continue
    await target.flush(options)
    await onFlushed?.(offset)
    unflushedBytes = 0
  }
  await target.flush(options)
}
