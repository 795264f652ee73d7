import { type BlockVolume, VolumeCorruptError } from '@mycelium/interface'
import { BLOCK_BYTES, CHUNK_BYTES, SAVED_CHUNKS_MAX } from '../constants.ts'
import type { OldBlocks } from '../image-loan.ts'
import type { ReadBlocks } from './block-log.ts'
import { type ChunkPart, chunksOf, maskOf, type Run, runsOf } from './block-mask.ts'
import type { Layer } from './layer.ts'
import type { LayerChain, Link } from './layer-chain.ts'
import { extentsIn, loadChunks, readLayers, savedMaskOf } from './read-layers.ts'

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
  beforeWrite(offset: number, length: number): Promise<void> {
    return this.#beforeRuns([{ offset, length }])
  }

  /** Resolves when these blocks may be written. Their content is taken from `bytes`. */
  beforeWrites({ blocks, bytes }: OldBlocks): Promise<void> {
    const known = new Map<number, Uint8Array>()
    const runs = blocks.map((block, index) => {
      known.set(block * BLOCK_BYTES, bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES))
      return { offset: block * BLOCK_BYTES, length: BLOCK_BYTES }
    })
    return this.#beforeRuns(runs, known)
  }

  async #beforeRuns(runs: readonly Run[], known?: KnownBlocks): Promise<void> {
    const newest = this.#newest
    if (newest === undefined) return
    const chunks: number[] = []
    for (const run of runs) for (const chunk of chunksOf(withLead(run))) chunks.push(chunk)
    const unsavedIn = await this.#lookUp(newest, chunks)
    const masks = new Map<number, number>()
    for (const run of runs) {
      const unsaved = unsavedIn(run)
      const last = unsaved.at(-1)
      const lead = { offset: run.offset - SEQUENTIAL_BYTES, length: SEQUENTIAL_BYTES }
      if (last && lead.offset >= 0 && unsavedIn(lead).length === 0) {
        const ahead = { offset: run.offset, length: run.length + CHUNK_BYTES }
        unsaved.push({ chunk: last.chunk, mask: maskOf(last.chunk, ahead) })
      }
      for (const { chunk, mask } of unsaved) masks.set(chunk, mask | (masks.get(chunk) ?? 0))
    }
    const parts: ChunkPart[] = []
    masks.forEach((mask, chunk) => parts.push({ chunk, mask }))
    while (parts.length > 0) await this.saveIn(newest, parts.splice(0, SAVED_CHUNKS_MAX), known)
  }

  /** Returns the blocks that a write to a range would have to save. */
  async unsavedIn(offset: number, length: number): Promise<ChunkPart[]> {
    const [newest, run] = [this.#newest, { offset, length }]
    return newest ? (await this.#lookUp(newest, chunksOf(run)))(run) : []
  }

  /** Returns a function that finds the unsaved blocks of any run within these chunks. */
  async #lookUp(newest: Link, chunks: readonly number[]): Promise<(run: Run) => ChunkPart[]> {
    // The layers of removed snapshots count too, because they will be merged into this one.
    const layers = this.#chain.layersFrom(newest.number)
    await loadChunks(layers, chunks)
    return (run) => {
      const unsaved: ChunkPart[] = []
      for (const chunk of chunksOf(run)) {
        const mask = maskOf(chunk, run) & ~savedMaskOf(layers, chunk)
        if (mask !== 0 && chunk * CHUNK_BYTES < newest.sizeBytes) unsaved.push({ chunk, mask })
      }
      return unsaved
    }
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
    const earlier = parts
      .map(({ chunk }) => this.#saving.get(chunk))
      .filter((one) => one !== undefined)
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

/** Extends a run by the blocks before it that tell whether it is sequential. */
function withLead({ offset, length }: Run): Run {
  const lead = Math.min(offset, SEQUENTIAL_BYTES)
  return { offset: offset - lead, length: length + lead }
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
