import { type BlockVolume, VolumeCorruptError } from '@mycelium/interface'
import { BLOCK_BYTES, CHUNK_BYTES, SAVED_CHUNKS_MAX } from '../constants.ts'
import { RangeQueue } from '../range-queue.ts'
import { chunkOf, type ChunkPart, maskOf, runsOf } from './block-mask.ts'
import type { Layer } from './layer.ts'
import type { LayerChain, Link } from './layer-chain.ts'
import { extentsIn, readLayers, savedMaskOf } from './read-layers.ts'

/**
 * A write counts as sequential if this much before it is saved. It then saves the rest of its last
 * chunk too, so that a database's log does not wait for a flush at each block. With less, random
 * writes would often pass for sequential.
 */
const SEQUENTIAL_BYTES = 3 * BLOCK_BYTES

/** Saves the old content of a volume's blocks in its newest snapshot, before they are changed. */
export class ChunkSaver {
  readonly #live: BlockVolume
  readonly #chain: LayerChain
  /** Makes a second writer of a chunk wait until the first has saved its blocks. */
  readonly #saving = new RangeQueue()

  constructor(live: BlockVolume, chain: LayerChain) {
    this.#live = live
    this.#chain = chain
  }

  /** Resolves when a range may be written. */
  async beforeWrite(offset: number, length: number): Promise<void> {
    const newest = this.#newest
    const unsaved = await this.unsavedIn(offset, length)
    const last = unsaved.at(-1)
    if (newest === undefined || last === undefined) return
    if (await this.#isSequential(offset)) {
      const mask = maskOf(last.chunk, { offset, length: length + CHUNK_BYTES })
      unsaved[unsaved.length - 1] = { chunk: last.chunk, mask }
    }
    while (unsaved.length > 0) await this.saveIn(newest, unsaved.splice(0, SAVED_CHUNKS_MAX))
  }

  async #isSequential(offset: number): Promise<boolean> {
    if (offset < SEQUENTIAL_BYTES) return false
    return (await this.unsavedIn(offset - SEQUENTIAL_BYTES, SEQUENTIAL_BYTES)).length === 0
  }

  /** Returns the blocks that a write to a range would have to save. */
  async unsavedIn(offset: number, length: number): Promise<ChunkPart[]> {
    const newest = this.#newest
    if (newest === undefined) return []
    // The layers of removed snapshots count too, because they will be merged into this one.
    const layers = this.#chain.layersFrom(newest.number)
    const end = Math.ceil(Math.min(offset + length, newest.sizeBytes) / CHUNK_BYTES)
    const unsaved: ChunkPart[] = []
    for (let chunk = chunkOf(offset); chunk < end; chunk++) {
      const mask = maskOf(chunk, { offset, length }) & ~(await savedMaskOf(layers, chunk))
      if (mask !== 0) unsaved.push({ chunk, mask })
    }
    return unsaved
  }

  /** Like {@link unsavedIn}, but returns the number of each block. */
  async unsavedBlocksIn(offset: number, length: number): Promise<readonly number[]> {
    const blocks: number[] = []
    for (const run of (await this.unsavedIn(offset, length)).flatMap(runsOf))
      for (let at = 0; at < run.length; at += BLOCK_BYTES)
        blocks.push((run.offset + at) / BLOCK_BYTES)
    return blocks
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

  /** Makes a snapshot's layer hold these blocks of it. The parts are in ascending order. */
  async saveIn({ number, layer }: Link, parts: readonly ChunkPart[]): Promise<void> {
    const later = this.#chain.layersFrom(number + 1)
    await this.#saving.run([parts[0]?.chunk ?? 0, (parts.at(-1)?.chunk ?? 0) + 1], true, () =>
      layer.save(parts, (offset, target) => this.#read(later, offset, target)),
    )
  }

  async #read(layers: readonly Layer[], offset: number, target: Uint8Array): Promise<boolean> {
    const part = target.subarray(0, Math.max(0, this.#live.sizeBytes - offset))
    target.fill(0, part.length)
    try {
      await readLayers(this.#live, layers, offset, part)
      return true
    } catch (error) {
      // The write may be the repair, so it must not fail.
      if (error instanceof VolumeCorruptError) return false
      throw error
    }
  }
}
