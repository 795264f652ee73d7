import { setImmediate as nextTurn } from 'node:timers/promises'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'

/** How far ahead one query looks. */
const AHEAD_BYTES = 64 * 2 ** 20

/** Finds the empty parts of a volume in one ascending pass, without reading them. */
export class ExtentCursor {
  readonly #volume: BlockVolume
  readonly #options: AbortOptions
  /** The known runs ahead, the nearest one last. Empty and stored runs alternate. */
  #runs: { end: number; readonly isEmpty: boolean }[] = []

  constructor(volume: BlockVolume, options: AbortOptions) {
    this.#volume = volume
    this.#options = options
  }

  /** Returns an offset up to which the volume reads as zeroes. It is `offset` if data is there. */
  async emptyUntil(offset: number): Promise<number> {
    while ((this.#runs.at(-1)?.end ?? Infinity) <= offset) this.#runs.pop()
    if (this.#runs.length === 0) await this.#query(offset)
    const run = this.#runs.at(-1)
    return run?.isEmpty ? run.end : offset
  }

  async #query(offset: number): Promise<void> {
    await nextTurn() // Skipping terabytes must not block the event loop.
    const length = Math.min(AHEAD_BYTES, this.#volume.sizeBytes - offset)
    let end = offset
    for (const extent of await this.#volume.extents(offset, length, this.#options)) {
      const [last, isEmpty] = [this.#runs.at(-1), extent.kind !== 'data']
      end += extent.length
      if (last?.isEmpty === isEmpty) last.end = end
      else this.#runs.push({ end, isEmpty })
    }
    this.#runs.reverse()
  }
}
