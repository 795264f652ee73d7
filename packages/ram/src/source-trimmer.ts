import type { Clock, MonotonicMs } from '@mycelium/interface'
import { TRIM_INTERVAL_MS } from './constants.ts'
import type { PageSource } from './page-source.ts'

/**
 * After this long without a checkpoint, a writer counts as idle. Its next large checkpoint then
 * pauses it for longer, by about half a millisecond for each MiB that must be allocated again.
 */
const IDLE_MS = 1_000
/** A smaller checkpoint fits into the 4 MiB that a source always keeps. */
const LARGE_PAGES = 512

/** Decides when a primary frees the memory that it keeps for its writer's next checkpoints. */
export class SourceTrimmer {
  readonly #clock: Clock
  readonly #source: Pick<PageSource, 'trim' | 'freeBuffers'>
  #trimAt: MonotonicMs
  #hasBuffers = false
  #cancel = (): void => {}

  constructor(clock: Clock, source: Pick<PageSource, 'trim' | 'freeBuffers'>) {
    this.#clock = clock
    this.#source = source
    this.#trimAt = clock.now() + TRIM_INTERVAL_MS
  }

  /** Reports that a checkpoint begins, or that the primary stops. */
  cancel(): void {
    this.#cancel()
  }

  sealed(dirtyPages: number): void {
    this.#hasBuffers ||= dirtyPages >= LARGE_PAGES
  }

  /** The next checkpoint is now as far away as it can be. */
  acknowledged(): void {
    const now = this.#clock.now()
    this.#cancel()
    if (this.#hasBuffers) {
      this.#cancel = this.#clock.schedule(now + IDLE_MS, () => {
        this.#hasBuffers = false
        void this.#source.freeBuffers()
      })
    }
    if (now < this.#trimAt) return
    this.#trimAt = now + TRIM_INTERVAL_MS
    void this.#source.trim()
  }
}
