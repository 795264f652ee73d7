import { open } from 'node:fs/promises'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { DiskError } from '../errors.ts'

/** The size of one copy step. A run of zeroes this long takes no space in a volume. */
const COPY_BYTES = 2 ** 20

/**
 * Copies a raw image sparsely to the start of a volume, without flushing. Rejects with
 * `ERR_ENDOPHYTE_DISK` if it is too large, and with the errors of the file and the volume.
 */
export async function writeImage(
  path: string,
  volume: BlockVolume,
  options: AbortOptions = {},
): Promise<void> {
  await using image = await open(path, 'r')
  const { size } = await image.stat()
  if (size > volume.sizeBytes) throw new DiskError(`${path} has ${size} bytes, more than the disk`)
  const [buffer, zeroes] = [Buffer.alloc(COPY_BYTES), Buffer.alloc(COPY_BYTES)]
  let done = 0
  for (let offset = 0; offset < size; offset += COPY_BYTES) {
    options.signal?.throwIfAborted()
    buffer.fill(0)
    await image.read(buffer, 0, COPY_BYTES, offset)
    const end = Math.min(offset + COPY_BYTES, volume.sizeBytes)
    const isEmpty = buffer.equals(zeroes)
    // Consecutive zeroes are merged into one request.
    if (isEmpty && end < size) continue
    const data = isEmpty ? end : offset
    if (data > done) await volume.writeZeroes(done, data - done, options)
    if (!isEmpty) await volume.write(offset, buffer.subarray(0, end - offset), options)
    done = end
  }
}
