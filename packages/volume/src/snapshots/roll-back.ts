/** Returns a volume to a snapshot, by writing back every chunk that was saved since. */
import { type BlockVolume, VolumeFullError } from '@mycelium/interface'
import { CHUNK_BYTES, TABLE_PAGE_BYTES } from '../constants.ts'
import type { ChunkSaver } from './chunk-saver.ts'
import type { LayerChain, Link } from './layer-chain.ts'
import { extentsIn, rangesOf, readLayers, savedChunks } from './read-layers.ts'

/** The most bytes that are written back at once. */
const RUN_BYTES_MAX = 4 * 2 ** 20

/** The space that a rollback needs for the catalog, tables and checksums. */
const MARGIN_BYTES = 2 ** 20

export interface RollbackDeps {
  readonly live: BlockVolume
  readonly chain: LayerChain
  readonly saver: ChunkSaver
}

/**
 * Reads all that a rollback needs, and adds up the space that it takes at most. Rejects with
 * `ERR_VOLUME_CORRUPT` or `ERR_VOLUME_FULL` if it could not finish.
 */
export async function checkRollback(
  deps: RollbackDeps,
  link: Link,
  freeBytes: number,
): Promise<void> {
  const { live, saver } = deps
  let neededBytes = MARGIN_BYTES
  const add = async (start: number, bytes: number, fillsHoles: boolean): Promise<void> => {
    for await (const { offset, length, kind } of extentsIn(live, start, bytes)) {
      if (kind === 'data')
        neededBytes += (await saver.unsavedIn(offset, length)).length * CHUNK_BYTES
      else if (fillsHoles) neededBytes += length
    }
  }
  await forEachRun(deps, link, (offset, bytes) => add(offset, bytes.length, true))
  await add(link.sizeBytes, live.sizeBytes - link.sizeBytes, false)
  if (neededBytes <= freeBytes) return
  const error = new VolumeFullError(live.id)
  const mebibytes = Math.ceil((neededBytes - freeBytes) / 2 ** 20)
  error.message += `: free ${mebibytes} MiB for this rollback. Nothing has changed`
  throw error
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
  await chain.endRollback()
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
