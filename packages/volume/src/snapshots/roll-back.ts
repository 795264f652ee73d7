/** Returns a volume to a snapshot, by writing back every chunk that was saved since. */
import type { BlockVolume } from '@mycelium/interface'
import { TABLE_PAGE_BYTES } from '../constants.ts'
import type { ChunkSaver } from './chunk-saver.ts'
import type { LayerChain, Link } from './layer-chain.ts'
import { rangesOf, readLayers, savedChunks } from './read-layers.ts'

/** The most bytes that are written back at once. */
const RUN_BYTES_MAX = 4 * 2 ** 20

export interface RollbackDeps {
  readonly live: BlockVolume
  readonly chain: LayerChain
  readonly saver: ChunkSaver
}

/** Reads all that a rollback needs. Rejects with `ERR_VOLUME_CORRUPT` if it could not finish. */
export async function checkRollback(deps: RollbackDeps, link: Link): Promise<void> {
  await forEachRun(deps, link, async () => {})
}

/**
 * Carries out the rollback that the catalog records, and clears it there. It can be repeated,
 * because it writes only chunks that the snapshot has in a layer.
 */
export async function finishRollback(deps: RollbackDeps, link: Link): Promise<void> {
  const { live, chain, saver } = deps
  const zeroes = Buffer.alloc(RUN_BYTES_MAX)
  await forEachRun(deps, link, async (offset, bytes) => {
    await saver.beforeWrite(offset, bytes.length)
    if (bytes.equals(zeroes.subarray(0, bytes.length))) await live.writeZeroes(offset, bytes.length)
    else await live.write(offset, bytes)
  })
  const grown = [link.sizeBytes, live.sizeBytes - link.sizeBytes] as const
  await saver.beforeZeroing(...grown)
  await live.writeZeroes(...grown)
  await live.flush()
  await chain.setRollback(undefined)
}

/** Calls `visit` with the snapshot's content for each run of saved chunks. */
async function forEachRun(
  { live, chain }: RollbackDeps,
  { number, sizeBytes }: Link,
  visit: (offset: number, bytes: Buffer) => Promise<void>,
): Promise<void> {
  const layers = chain.layersFrom(number)
  const buffer = Buffer.alloc(RUN_BYTES_MAX)
  for (let page = 0; page * TABLE_PAGE_BYTES < sizeBytes; page++) {
    for (const run of rangesOf(await savedChunks(layers, page), sizeBytes, RUN_BYTES_MAX)) {
      const bytes = buffer.subarray(0, run.length)
      await readLayers(live, layers, run.offset, bytes)
      await visit(run.offset, bytes)
    }
  }
}
