import { HOLE } from './block-sums.ts'
import { REGION_BLOCKS } from './constants.ts'
import type { Region } from './sum-store.ts'

export const regionOf = (block: number): number => Math.floor(block / REGION_BLOCKS)

/** The block checksums of consecutive regions, while an operation has them pinned. */
export class Span {
  readonly regions: readonly Region[]
  readonly #first: number

  constructor(regions: readonly Region[]) {
    this.regions = regions
    this.#first = regions[0]?.index ?? 0
  }

  get(block: number): number {
    const region = this.regions[regionOf(block) - this.#first]
    return region?.page[1 + (block % REGION_BLOCKS)] ?? HOLE
  }

  set(block: number, sum: number): void {
    const region = this.regions[regionOf(block) - this.#first]
    if (region !== undefined) region.page[1 + (block % REGION_BLOCKS)] = sum
  }

  /** Returns the regions of a range of blocks, which excludes `end`. */
  regionsOf(start: number, end: number): readonly Region[] {
    return this.regions.slice(regionOf(start) - this.#first, regionOf(end - 1) - this.#first + 1)
  }

  /** Yields the maximal runs of blocks in a range whose checksums pass `isWanted`. */
  *runs(
    start: number,
    end: number,
    isWanted: (sum: number) => boolean,
  ): Generator<readonly [start: number, end: number]> {
    let from = start
    for (let at = start; at < end; at++) {
      if (isWanted(this.get(at))) continue
      if (at > from) yield [from, at]
      from = at + 1
    }
    if (end > from) yield [from, end]
  }
}
