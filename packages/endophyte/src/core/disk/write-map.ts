/** Reduces a sequence of disk writes to the last one for each byte. */
import type { DiskWrite } from './disk-write.ts'

/** A range of a disk. As a write, it stands for zeroes. */
export type DiskRange = Pick<DiskWrite, 'offset' | 'length'>

const endOf = ({ offset, length }: DiskRange): number => offset + length

/** Returns the part of a write that lies in a range which it overlaps. It copies no data. */
export function partOf(write: DiskWrite, range: DiskRange): DiskWrite {
  const offset = Math.max(write.offset, range.offset)
  const length = Math.min(endOf(write), endOf(range)) - offset
  const from = offset - write.offset
  return {
    offset,
    length,
    ...(write.bytes && { bytes: write.bytes.subarray(from, from + length) }),
  }
}

/** Joins the ranges that touch or overlap. They must be in ascending order. */
export function runsOf(ranges: readonly DiskRange[]): DiskRange[] {
  const runs: { readonly offset: number; length: number }[] = []
  for (const { offset, length } of ranges) {
    const last = runs.at(-1)
    if (last === undefined || offset > endOf(last)) runs.push({ offset, length })
    else last.length = Math.max(last.length, offset + length - last.offset)
  }
  return runs
}

/** Writes that do not overlap, and so can be applied in any order. */
export class WriteMap {
  readonly #writes: DiskWrite[] = []

  constructor(writes: readonly DiskWrite[] = []) {
    for (const write of writes) this.put(write)
  }

  /** The writes, in ascending order. */
  get writes(): readonly DiskWrite[] {
    return this.#writes
  }

  put(write: DiskWrite): void {
    this.#replace(write, [write])
  }

  remove(range: DiskRange): void {
    this.#replace(range, [])
  }

  /** Returns the parts of the writes that lie in a range. */
  within(range: DiskRange): DiskWrite[] {
    return this.#writes.slice(...this.#around(range)).map((write) => partOf(write, range))
  }

  covers(range: DiskRange): boolean {
    return this.within(range).reduce((sum, { length }) => sum + length, 0) === range.length
  }

  #replace(range: DiskRange, parts: DiskWrite[]): void {
    const [from, to] = this.#around(range)
    const [first, last] = from < to ? [this.#writes[from], this.#writes[to - 1]] : []
    if (first && first.offset < range.offset) {
      parts.unshift(partOf(first, { offset: 0, length: range.offset }))
    }
    if (last && endOf(last) > endOf(range)) {
      parts.push(partOf(last, { offset: endOf(range), length: last.length }))
    }
    this.#writes.splice(from, to - from, ...parts)
  }

  /** Returns the indexes of the writes that overlap a range, which exclude `to`. */
  #around(range: DiskRange): readonly [from: number, to: number] {
    let [from, high] = [0, this.#writes.length]
    while (from < high) {
      const middle = (from + high) >>> 1
      if (endOf(this.#writes[middle] ?? range) > range.offset) high = middle
      else from = middle + 1
    }
    let to = from
    while ((this.#writes[to]?.offset ?? Infinity) < endOf(range)) to++
    return [from, to]
  }
}
