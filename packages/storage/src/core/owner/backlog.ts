import { type Range, regionsOf } from '../messages.ts'
import type { Behind } from '../record.ts'

/**
 * The record is rewritten when a backlog has grown by this factor, and when the volume closes. That
 * makes fewer than 100 updates for the largest volume, however long a replica stays away.
 */
const GROWTH = 1.25

/** Estimates how much data an out-of-sync replica lacks. It is used only for display. */
export class Backlog {
  readonly #since: number
  readonly #regionBytes: number
  /** The bytes written in each region. Writes to the same place add up to one region at most. */
  readonly #written = new Map<number, number>()
  #bytes: number
  #reportedBytes: number

  constructor({ since, bytes }: Behind, regionBytes: number) {
    this.#since = since
    this.#bytes = this.#reportedBytes = bytes
    this.#regionBytes = regionBytes
  }

  /** Returns what the record is to say about a volume of this size. */
  report(sizeBytes: number): Behind {
    return { since: this.#since, bytes: Math.min(sizeBytes, this.#reportedBytes) }
  }

  add(range: Range): void {
    const size = this.#regionBytes
    for (const region of regionsOf(range, size)) {
      const end = Math.min(range.offset + range.length, (region + 1) * size)
      const before = this.#written.get(region) ?? 0
      const after = Math.min(size, before + end - Math.max(range.offset, region * size))
      this.#written.set(region, after)
      this.#bytes += after - before
    }
    if (this.#bytes >= this.#reportedBytes * GROWTH) this.publish()
  }

  /** Makes {@link report} include every write so far. */
  publish(): void {
    this.#reportedBytes = this.#bytes
  }
}
