/** Reads a snapshot from its layers, oldest first, and from the live volume behind them. */
import { type BlockVolume, VOLUME_EXTENTS_MAX, VolumeCorruptError } from '@mycelium/interface'
import { CHUNK_BYTES, TABLE_PAGE_BYTES, TABLE_PAGE_CHUNKS } from '../constants.ts'
import { type Layer, UNSAVED, ZEROES } from './layer.ts'

type Extent = Awaited<ReturnType<BlockVolume['extents']>>[number]

export const chunkOf = (offset: number): number => Math.floor(offset / CHUNK_BYTES)

/** Returns the first of the layers that has saved a chunk. */
export async function holderOf(
  layers: readonly Layer[],
  chunk: number,
): Promise<Layer | undefined> {
  for (const layer of layers) if ((await layer.entry(chunk)) !== UNSAVED) return layer
  return undefined
}

/** Returns the chunks of one table page that any of the layers has saved, in ascending order. */
export async function savedChunks(layers: readonly Layer[], page: number): Promise<number[]> {
  const saved = new Set<number>()
  for (const layer of layers) {
    const entries = await layer.page(page)
    for (let at = 0; at < TABLE_PAGE_CHUNKS; at++)
      if (entries[at] !== UNSAVED) saved.add(page * TABLE_PAGE_CHUNKS + at)
  }
  return [...saved].sort((one, other) => one - other)
}

/** Rejects with `ERR_VOLUME_CORRUPT`, and with the errors of the files. */
export async function readLayers(
  live: BlockVolume,
  layers: readonly Layer[],
  offset: number,
  target: Uint8Array,
): Promise<void> {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  for (let done = 0; done < target.length;) {
    const [at, chunk] = [offset + done, chunkOf(offset + done)]
    const within = at - chunk * CHUNK_BYTES
    const part = target.subarray(done, done + CHUNK_BYTES - within)
    if ((await holderOf(layers, chunk)) === undefined) {
      await live.read(at, part).catch(async (error: unknown) => {
        // What the borrower of an image has just written does not match the checksums here.
        if ((await holderOf(layers, chunk)) === undefined) throw error
      })
    }
    // A write saves the chunk first. So if it is still not saved, what was read is the old content.
    const holder = await holderOf(layers, chunk)
    if (holder !== undefined) {
      if (!(await holder.read(chunk, buffer))) throw new VolumeCorruptError(live.id, at)
      buffer.copy(part, 0, within)
    }
    done += part.length
  }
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
    const entry = await (await holderOf(layers, chunk))?.entry(chunk)
    kinds.set(chunk, entry === ZEROES ? 'hole' : 'data')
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
