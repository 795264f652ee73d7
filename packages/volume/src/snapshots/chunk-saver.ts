import { type BlockVolume, VolumeCorruptError } from '@mycelium/interface'
import { CHUNK_BYTES, SAVED_CHUNKS_MAX } from '../constants.ts'
import { RangeQueue } from '../range-queue.ts'
import type { LayerChain, Link } from './layer-chain.ts'
import { chunkOf, extentsIn, holderOf } from './read-layers.ts'

/** Saves the old content of a volume's chunks in its newest snapshot, before they are changed. */
export class ChunkSaver {
  readonly #live: BlockVolume
  readonly #chain: LayerChain
  /** Makes a second writer of a chunk wait until the first has saved it. */
  readonly #saving = new RangeQueue()

  constructor(live: BlockVolume, chain: LayerChain) {
    this.#live = live
    this.#chain = chain
  }

  /** Resolves when a range may be written. */
  async beforeWrite(offset: number, length: number): Promise<void> {
    const layer = this.#newest?.layer
    if (layer === undefined) return
    const unsaved = await this.unsavedIn(offset, length)
    for (let at = 0; at < unsaved.length; at += SAVED_CHUNKS_MAX) {
      const batch = unsaved.slice(at, at + SAVED_CHUNKS_MAX)
      await this.#saving.run([batch[0] ?? 0, (batch.at(-1) ?? 0) + 1], true, () =>
        layer.save(batch, (chunk, target) => this.#read(chunk, target)),
      )
    }
  }

  /** Returns the chunks that a write to a range would have to save. */
  async unsavedIn(offset: number, length: number): Promise<readonly number[]> {
    const newest = this.#newest
    if (newest === undefined || length === 0) return []
    // The layers of removed snapshots count too, because they will be merged into this one.
    const layers = this.#chain.layersFrom(newest.number)
    const end = Math.ceil(Math.min(offset + length, newest.sizeBytes) / CHUNK_BYTES)
    const unsaved: number[] = []
    for (let chunk = chunkOf(offset); chunk < end; chunk++)
      if ((await holderOf(layers, chunk)) === undefined) unsaved.push(chunk)
    return unsaved
  }

  get #newest(): Link | undefined {
    return this.#chain.links.findLast(({ isRemoved }) => !isRemoved)
  }

  /** Resolves when a range may be zeroed or discarded, which does not change its empty parts. */
  async beforeZeroing(offset: number, length: number): Promise<void> {
    if (this.#chain.links.length === 0) return
    for await (const extent of extentsIn(this.#live, offset, length))
      if (extent.kind === 'data') await this.beforeWrite(extent.offset, extent.length)
  }

  async #read(chunk: number, target: Uint8Array): Promise<boolean> {
    const offset = chunk * CHUNK_BYTES
    const part = target.subarray(0, this.#live.sizeBytes - offset)
    target.fill(0, part.length)
    try {
      await this.#live.read(offset, part)
      return true
    } catch (error) {
      // The write may be the repair, so it must not fail.
      if (error instanceof VolumeCorruptError) return false
      throw error
    }
  }
}
