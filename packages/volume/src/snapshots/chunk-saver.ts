import { type BlockVolume, VolumeCorruptError } from '@mycelium/interface'
import { BLOCK_BYTES, CHUNK_BYTES, SAVED_CHUNKS_MAX } from '../constants.ts'
import type { OldBlocks } from '../image-loan.ts'
import type { ReadBlocks } from './block-log.ts'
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

/** The old content of blocks that need not be read, by their offsets. */
type KnownBlocks = ReadonlyMap<number, Uint8Array>

/** Saves the old content of a volume's blocks in its newest snapshot, before they are changed. */
export class ChunkSaver {
  readonly #live: BlockVolume
  readonly #chain: LayerChain
  /** The last save of each chunk that has one under way. A further one waits for it. */
  readonly #saving = new Map<number, Promise<void>>()

  constructor(live: BlockVolume, chain: LayerChain) {
    this.#live = live
    this.#chain = chain
  }

  /** Resolves when a range may be written. */
  async beforeWrite(offset: number, length: number): Promise<void> {
    await this.#saveInNewest(await this.#partsToSave(offset, length))
  }

  /** Resolves when these blocks may be written. Their content is taken from `bytes`. */
  async beforeWrites({ blocks, bytes }: OldBlocks): Promise<void> {
    const masks = new Map<number, number>()
    const known = new Map<number, Uint8Array>()
    for (const [index, block] of blocks.entries()) {
      known.set(block * BLOCK_BYTES, bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES))
      for (const { chunk, mask } of await this.#partsToSave(block * BLOCK_BYTES, BLOCK_BYTES))
        masks.set(chunk, mask | (masks.get(chunk) ?? 0))
    }
    await this.#saveInNewest(
      Array.from(masks, ([chunk, mask]) => ({ chunk, mask })),
      known,
    )
  }

  async #saveInNewest(parts: ChunkPart[], known?: KnownBlocks): Promise<void> {
    const newest = this.#newest
    while (newest && parts.length > 0)
      await this.saveIn(newest, parts.splice(0, SAVED_CHUNKS_MAX), known)
  }

  async #partsToSave(offset: number, length: number): Promise<ChunkPart[]> {
    const unsaved = await this.unsavedIn(offset, length)
    const last = unsaved.at(-1)
    if (last !== undefined && (await this.#isSequential(offset))) {
      const mask = maskOf(last.chunk, { offset, length: length + CHUNK_BYTES })
      unsaved[unsaved.length - 1] = { chunk: last.chunk, mask }
    }
    return unsaved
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

  /** Makes a snapshot's layer hold these blocks of it. No two parts are of the same chunk. */
  async saveIn(
    { number, layer }: Link,
    parts: readonly ChunkPart[],
    known?: KnownBlocks,
  ): Promise<void> {
    const later = this.#chain.layersFrom(number + 1)
    const read: ReadBlocks = async (offset, target) =>
      (known && copyKnown(known, offset, target)) || (await this.#read(later, offset, target))
    const earlier = parts.flatMap(({ chunk }) => this.#saving.get(chunk) ?? [])
    const saving = Promise.allSettled(earlier).then(() => layer.save(parts, read))
    for (const { chunk } of parts) this.#saving.set(chunk, saving)
    try {
      await saving
    } finally {
      for (const { chunk } of parts)
        if (this.#saving.get(chunk) === saving) this.#saving.delete(chunk)
    }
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

/** Fills `target` from known blocks. Returns false if one is missing. */
function copyKnown(known: KnownBlocks, offset: number, target: Uint8Array): boolean {
  for (let at = 0; at < target.length; at += BLOCK_BYTES) {
    const block = known.get(offset + at)
    if (block === undefined) return false
    target.set(block, at)
  }
  return true
}
