import { OBJECT_BYTES } from '../constants.ts'

/** The most extents that `BlockVolume.extents` may return. */
const EXTENTS_MAX = 4_096

interface Range {
  readonly offset: number
  readonly length: number
}

/** The objects of an image that may hold data. */
export class Layout {
  readonly #objects = new Set<number>()

  add({ offset, length }: Range): void {
    for (let at = Math.floor(offset / OBJECT_BYTES); at * OBJECT_BYTES < offset + length; at++)
      this.#objects.add(at)
  }

  extents({ offset, length }: Range): { length: number; kind: 'data' | 'hole' }[] {
    const extents: ReturnType<Layout['extents']> = []
    for (let at = offset; at < offset + length && extents.length < EXTENTS_MAX;) {
      const index = Math.floor(at / OBJECT_BYTES)
      const end = Math.min(offset + length, (index + 1) * OBJECT_BYTES)
      const kind = this.#objects.has(index) ? 'data' : 'hole'
      const last = extents.at(-1)
      if (last?.kind === kind) last.length += end - at
      else extents.push({ length: end - at, kind })
      at = end
    }
    return extents
  }
}

/** Widens ranges to whole blocks, cuts them at the disk's end, and sorts and merges them. */
export function alignRanges(
  ranges: readonly Range[],
  { blockBytes, sizeBytes }: Readonly<Record<'blockBytes' | 'sizeBytes', number>>,
): Range[] {
  const merged: { offset: number; length: number }[] = []
  for (const range of ranges.toSorted((one, other) => one.offset - other.offset)) {
    const offset = range.offset - (range.offset % blockBytes)
    const end = Math.min(
      sizeBytes,
      Math.ceil((range.offset + range.length) / blockBytes) * blockBytes,
    )
    const last = merged.at(-1)
    if (end <= offset) continue
    if (last && offset <= last.offset + last.length)
      last.length = Math.max(last.length, end - last.offset)
    else merged.push({ offset, length: end - offset })
  }
  return merged
}
