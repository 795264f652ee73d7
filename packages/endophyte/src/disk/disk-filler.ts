import type { MonotonicMs } from '@mycelium/interface'
import { costOf, type DiskWrite } from '../core/disk/disk-write.ts'
import {
  type ResyncLimits,
  type ResyncOrigin,
  type ResyncProgress,
  unionOf,
} from '../core/disk/resync.ts'
import type { DiskParts } from './disk-parts.ts'
import type { JournalNote } from './journal.ts'

/** How much a resync writes between two flushes. */
const FILL_BYTES_MAX: number = 64 * 2 ** 20

export interface DiskFillerDeps extends Pick<DiskParts, 'volume' | 'marks' | 'now'> {
  readonly limits: ResyncLimits
  write(writes: readonly DiskWrite[]): Promise<void>
  /** Durably appends a note to the journal. */
  note(note: JournalNote): Promise<void>
}

/** Writes the data of a resync to an incomplete disk, and stores how far that has come. */
export class DiskFiller {
  /** Defined while the disk is incomplete, and knows where. */
  progress: ResyncProgress | undefined
  readonly #deps: DiskFillerDeps
  /** The bytes that were written since the last flush. */
  #unflushedBytes = 0
  #storedAt: MonotonicMs = 0

  constructor(deps: DiskFillerDeps) {
    this.#deps = deps
  }

  /**
   * Applies writes of a resync. It flushes now and then, because the guest's output
   * waits for the flush in `DiskFolder.endFilling`.
   */
  async fill(writes: readonly DiskWrite[]): Promise<void> {
    const { marks, volume } = this.#deps
    if (!writes.every(({ offset, length }) => marks.map.covers(offset, length))) {
      const wanted = unionOf(volume.sizeBytes, marks.map)
      for (const { offset, length } of writes) wanted.add(offset, length)
      await marks.change(() => wanted)
    }
    await this.#deps.write(writes)
    for (const write of writes) this.#unflushedBytes += costOf(write)
    if (this.#unflushedBytes <= FILL_BYTES_MAX) return
    this.#unflushedBytes = 0
    await volume.flush()
  }

  /** Notes that the first `count` regions of the resync are done, and stores that now and then. */
  async compared(count: number): Promise<void> {
    const progress = this.progress
    if (progress === undefined) return
    progress.compared(count)
    const isDue = this.#deps.now() - this.#storedAt >= this.#deps.limits.progressMs
    if (isDue || progress.isDone) await this.store(progress.origin)
  }

  /** Durably notes the state of the disk. */
  async store(origin: ResyncOrigin): Promise<void> {
    this.#unflushedBytes = 0
    await this.#deps.volume.flush() // A region counts as done only once it is durable.
    await this.#deps.note({ type: 'origin', origin })
    this.#storedAt = this.#deps.now()
  }
}
