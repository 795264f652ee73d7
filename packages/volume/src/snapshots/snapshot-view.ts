import {
  type AbortOptions,
  type BlockVolume,
  checkBlockRange,
  VOLUME_EXTENTS_MAX,
  VolumeReadOnlyError,
} from '@mycelium/interface'
import type { Layer } from './layer.ts'
import { extentsOfLayers, readLayers } from './read-layers.ts'
import type { SnapshotInfo } from './types.ts'

/** Runs `work` with the layers of a snapshot, which stay as they are meanwhile. */
export type WithLayers = <Result>(
  options: AbortOptions | undefined,
  work: (layers: readonly Layer[]) => Promise<Result>,
) => Promise<Result>

/** Presents a snapshot as a read-only volume. */
export function createSnapshotView(
  live: BlockVolume,
  { name, sizeBytes }: SnapshotInfo,
  withLayers: WithLayers,
): BlockVolume {
  const shape = { id: `${live.id}@${name}`, sizeBytes, blockBytes: live.blockBytes }
  const refuse = (): Promise<never> => Promise.reject(new VolumeReadOnlyError(shape.id))
  return {
    ...shape,
    read: (offset, target, options) =>
      withLayers(options, async (layers) => {
        checkBlockRange(shape, offset, target.length)
        await readLayers(live, layers, offset, target).catch((error: unknown) => {
          target.fill(0)
          throw error
        })
      }),
    extents: (offset, length, options) =>
      withLayers(options, async (layers) => {
        checkBlockRange(shape, offset, length)
        return (await extentsOfLayers(live, layers, offset, length)).slice(0, VOLUME_EXTENTS_MAX)
      }),
    flush: async () => {},
    ...{ write: refuse, writeZeroes: refuse, discard: refuse, resize: refuse },
    [Symbol.asyncDispose]: async () => {},
  }
}
