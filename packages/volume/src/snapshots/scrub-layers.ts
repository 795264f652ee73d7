/** Finds and repairs damage in the chunks that a snapshot has saved. */
import { CHUNK_BYTES, SAVED_CHUNKS_MAX, TABLE_PAGE_BYTES } from '../constants.ts'
import { chunkOf } from './block-mask.ts'
import type { Layer } from './layer.ts'
import { readSaved, savedChunks } from './read-layers.ts'
import type { WithLayers } from './snapshot-view.ts'
import type { SnapshotVolume } from './types.ts'

/** Implements {@link SnapshotVolume.checkSnapshot}. It holds the layers for one chunk at a time. */
export async function checkLayers(
  withLayers: WithLayers,
  { from, sizeBytes }: { readonly from: number; readonly sizeBytes: number },
): ReturnType<SnapshotVolume['checkSnapshot']> {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  let count = 0
  for (
    let page = Math.floor(from / TABLE_PAGE_BYTES);
    page * TABLE_PAGE_BYTES < sizeBytes;
    page++
  ) {
    for (const chunk of await withLayers(undefined, (layers) => savedChunks(layers, page))) {
      const offset = chunk * CHUNK_BYTES
      if (offset < from || offset >= sizeBytes) continue
      if (count++ === SAVED_CHUNKS_MAX) return { offset, length: 0 }
      if (!(await withLayers(undefined, (layers) => readSaved(layers, offset, buffer))))
        return { offset, length: Math.min(CHUNK_BYTES, sizeBytes - offset) }
    }
  }
  return undefined
}

/** Implements {@link SnapshotVolume.repairSnapshot}. The caller must hold the layers alone. */
export async function repairLayers(
  layers: readonly Layer[],
  { offset, sizeBytes }: { readonly offset: number; readonly sizeBytes: number },
  bytes: Uint8Array,
): Promise<void> {
  if (offset % CHUNK_BYTES !== 0 || bytes.length !== Math.min(CHUNK_BYTES, sizeBytes - offset))
    throw new RangeError(`bytes must be one chunk, got ${bytes.length} at ${offset}`)
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  if (await readSaved(layers, offset, buffer)) return
  buffer.fill(0).set(bytes)
  // The first layer hides whichever one has the damage.
  await layers[0]?.replace(chunkOf(offset), buffer)
}
