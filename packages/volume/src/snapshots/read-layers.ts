/** Reads a snapshot from its layers, oldest first, and from the live volume behind them. */
import { type BlockVolume, VOLUME_EXTENTS_MAX, VolumeCorruptError } from '@mycelium/interface'
import { CHUNK_BYTES, TABLE_PAGE_BYTES } from '../constants.ts'
import { chunkOf, maskOf, type Run, runsOf, WHOLE_CHUNK } from './block-mask.ts'
import type { Layer } from './layer.ts'

type Extent = Awaited<ReturnType<BlockVolume['extents']>>[number]

/** Loads what the layers know of these chunks. */
export async function loadChunks(
  layers: readonly Layer[],
  chunks: readonly number[],
): Promise<void> {
  for (const layer of layers) await layer.load(chunks)
}

/** Returns the blocks of a loaded chunk that any of the layers has saved. */
export function savedMaskOf(layers: readonly Layer[], chunk: number): number {
  return layers.reduce((mask, layer) => mask | layer.savedOf(chunk).mask, 0)
}

/** Returns the chunks of one table page of which any layer has a block, in ascending order. */
export async function savedChunks(layers: readonly Layer[], page: number): Promise<number[]> {
  const saved = new Set<number>()
  for (const layer of layers) for (const chunk of await layer.chunksIn(page)) saved.add(chunk)
  return [...saved].sort((one, other) => one - other)
}

/** Rejects with `ERR_VOLUME_CORRUPT`, and with the errors of the files. */
export async function readLayers(
  live: BlockVolume,
  layers: readonly Layer[],
  offset: number,
  target: Uint8Array,
): Promise<void> {
  for (let done = 0; done < target.length;) {
    const at = offset + done
    const part = target.subarray(done, done + CHUNK_BYTES - (at % CHUNK_BYTES))
    await readUnsaved(live, layers, at, part)
    // A write saves a block first. So if it is still not saved, what was read is the old content.
    if (!(await readSaved(layers, at, part))) throw new VolumeCorruptError(live.id, at)
    done += part.length
  }
}

/** Returns the place of a run in a buffer that begins at `offset`. */
const placeOf = (run: Run, offset: number, bytes: Uint8Array): Uint8Array =>
  bytes.subarray(run.offset - offset, run.offset - offset + run.length)

/** Fills those blocks of `target`, which lies in one chunk, that no layer has. */
async function readUnsaved(
  live: BlockVolume,
  layers: readonly Layer[],
  offset: number,
  target: Uint8Array,
): Promise<void> {
  const chunk = chunkOf(offset)
  await loadChunks(layers, [chunk])
  const mask = maskOf(chunk, { offset, length: target.length }) & ~savedMaskOf(layers, chunk)
  try {
    for (const run of runsOf({ chunk, mask }))
      await live.read(run.offset, placeOf(run, offset, target))
  } catch (error) {
    // What the borrower of an image has just written does not match the checksums here.
    if ((mask & savedMaskOf(layers, chunk)) === 0) throw error
    await readUnsaved(live, layers, offset, target)
  }
}

/**
 * Fills each block of `target`, which lies in one chunk, from the first layer that has it. Resolves
 * to false if one is damaged.
 */
export async function readSaved(
  layers: readonly Layer[],
  offset: number,
  target: Uint8Array,
): Promise<boolean> {
  const chunk = chunkOf(offset)
  let missing = maskOf(chunk, { offset, length: target.length })
  for (const layer of layers) {
    if (missing === 0) break
    await layer.load([chunk])
    const mask = missing & layer.savedOf(chunk).mask
    if (mask === 0) continue
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
    if (!(await layer.read({ chunk, mask }, buffer))) return false
    for (const run of runsOf({ chunk, mask }))
      target.set(placeOf(run, chunk * CHUNK_BYTES, buffer), run.offset - offset)
    missing &= ~mask
  }
  return true
}

/** Returns extents from `offset` on. They may end before `length`, or exceed the usual count. */
export async function extentsOfLayers(
  live: BlockVolume,
  layers: readonly Layer[],
  offset: number,
  length: number,
): Promise<readonly Extent[]> {
  const extents: { length: number; readonly kind: Extent['kind'] }[] = []
  let [at, pageEnd, kinds] = [offset, 0, new Map<number, Extent['kind']>()]
  for (const extent of await live.extents(offset, length)) {
    for (const end = at + extent.length; at < end;) {
      if (at >= pageEnd) {
        if (extents.length >= VOLUME_EXTENTS_MAX) return extents
        const page = Math.floor(at / TABLE_PAGE_BYTES)
        // As in a read, the layers are asked last.
        kinds = await savedKinds(layers, page)
        pageEnd = (page + 1) * TABLE_PAGE_BYTES
      }
      const [last, kind] = [extents.at(-1), kinds.get(chunkOf(at)) ?? extent.kind]
      const next = Math.min(end, kinds.size === 0 ? pageEnd : (chunkOf(at) + 1) * CHUNK_BYTES)
      if (last?.kind === kind) last.length += next - at
      else extents.push({ length: next - at, kind })
      at = next
    }
  }
  return extents
}

async function savedKinds(
  layers: readonly Layer[],
  page: number,
): Promise<Map<number, Extent['kind']>> {
  const kinds = new Map<number, Extent['kind']>()
  for (const chunk of await savedChunks(layers, page)) {
    let [mask, hasData] = [0, false]
    for (const layer of layers) {
      const saved = layer.savedOf(chunk)
      hasData ||= saved.hasData && (saved.mask & ~mask) !== 0
      mask |= saved.mask
    }
    // Where only some zeroes are saved, the kinds of the live volume hide no data.
    if (hasData || mask === WHOLE_CHUNK) kinds.set(chunk, hasData ? 'data' : 'hole')
  }
  return kinds
}

/** Joins ascending chunks to ranges that end within `sizeBytes`. */
export function rangesOf(
  chunks: readonly number[],
  sizeBytes: number,
  lengthMax: number = Infinity,
): { readonly offset: number; length: number }[] {
  const ranges: ReturnType<typeof rangesOf> = []
  for (const chunk of chunks) {
    const [last, offset] = [ranges.at(-1), chunk * CHUNK_BYTES]
    const length = Math.min(CHUNK_BYTES, sizeBytes - offset)
    if (length <= 0) break
    if (last && last.offset + last.length === offset && last.length < lengthMax)
      last.length += length
    else ranges.push({ offset, length })
  }
  return ranges
}

/** Yields all extents of a range, with their offsets. */
export async function* extentsIn(
  volume: BlockVolume,
  start: number,
  length: number,
): AsyncGenerator<Extent & { readonly offset: number }> {
  for (let offset = start; offset < start + length;) {
    for (const extent of await volume.extents(offset, start + length - offset)) {
      yield { ...extent, offset }
      offset += extent.length
    }
  }
}
