import type { MonotonicMs } from '@mycelium/interface'
import type { LogIndex } from '@mycelium/raft/core'
import { TICK_GAP_MS_MAX } from '../../constants.ts'

/** Measures how long a disk has had entries to store and stored none, while this process ran. */
export class DiskStall {
  #ms = 0
  #stored: LogIndex = 0
  #countedAt: MonotonicMs = -Infinity

  get ms(): number {
    return this.#ms
  }

  tick(
    { stored, due }: { readonly stored: LogIndex; readonly due: LogIndex },
    now: MonotonicMs,
  ): void {
    const isStuck = stored === this.#stored && stored < due
    this.#ms = isStuck ? this.#ms + Math.min(now - this.#countedAt, TICK_GAP_MS_MAX) : 0
    this.#stored = stored
    this.#countedAt = now
  }
}
