import { type BlockVolume, VolumeCorruptError } from '@mycelium/interface'
import { CHUNK_BYTES, SAVED_CHUNKS_MAX } from '../constants.ts'
import { RangeQueue } from '../range-queue.ts'
import type { LayerChain } from './layer-chain.ts'
import { chunkOf, holderOf } from './read-layers.ts'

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
    const newest = this.#chain.links.findLast(({ isRemoved }) => !isRemoved)
    if (newest === undefined || length === 0) return
    // The layers of removed snapshots count too, because they will be merged into this one.
    const layers = this.#chain.layersFrom(newest.number)
    const end = Math.ceil(Math.min(offset + length, newest.sizeBytes) / CHUNK_BYTES)
    for (let first = chunkOf(offset); first < end; first += SAVED_CHUNKS_MAX) {
      const last = Math.min(end, first + SAVED_CHUNKS_MAX)
      const unsaved: number[] = []
      for (let chunk = first; chunk < last; chunk++)
        if ((await holderOf(layers, chunk)) === undefined) unsaved.push(chunk)
      if (unsaved.length === 0) continue
      await this.#saving.run([first, last], true, () =>
        newest.layer.save(unsaved, (chunk, target) => this.#read(chunk, target)),
      )
    }
  }

  /** Resolves when a range may be zeroed or discarded, which does not change its empty parts. */
  async beforeZeroing(offset: number, length: number): Promise<void> {
    if (this.#chain.links.length === 0) return
    for (let at = offset; at < offset + length;) {
      for (const extent of await this.#live.extents(at, offset + length - at)) {
        if (extent.kind === 'data') await this.beforeWrite(at, extent.length)
        at += extent.length
      }
    }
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
