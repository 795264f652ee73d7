import { type AbortOptions, type BlockVolume, VolumeCorruptError } from '@mycelium/interface'

/** The size of one read: a multiple of any block size, and large enough for full disk speed. */
const STEP_BYTES = 2 ** 20

/**
 * Scrubs a volume: reads all stored data and yields the damaged blocks.
 *
 * @returns their byte offsets, ascending
 */
export async function* findDamage(
  volume: BlockVolume,
  options?: AbortOptions,
): AsyncGenerator<number, void, undefined> {
  const { sizeBytes, blockBytes } = volume
  const buffer = new Uint8Array(STEP_BYTES)
  const isWhole = async (offset: number, length: number): Promise<boolean> => {
    try {
      await volume.read(offset, buffer.subarray(0, length), options)
      return true
    } catch (error) {
      if (error instanceof VolumeCorruptError) return false
      throw error
    }
  }
  for (let offset = 0; offset < sizeBytes;) {
    const [extent] = await volume.extents(offset, Math.min(STEP_BYTES, sizeBytes - offset), options)
    if (extent === undefined) return
    const end = offset + extent.length
    if (extent.kind !== 'hole' && !(await isWhole(offset, extent.length))) {
      for (let at = offset; at < end; at += blockBytes) {
        if (!(await isWhole(at, blockBytes))) yield at
      }
    }
    offset = end
  }
}
