import { MemoryStorage } from '../core/memory-storage.ts'
import type { LogIndex, Snapshot } from '../core/types.ts'
import type { LogRecord } from '../wire.ts'
import type { DiskLog, DiskLogStats, OwnSnapshot } from './disk-log.ts'

/** A log that persists nothing. Its member has a new identity on every run. */
export class VolatileLog implements DiskLog {
  readonly diskId: string
  readonly storage: MemoryStorage
  readonly failed: AbortSignal = new AbortController().signal
  readonly #unlock: () => Promise<void>
  #appends = 0
  #isClosed = false

  constructor(
    diskId: string,
    {
      start,
      unlock,
    }: { readonly start: Snapshot | undefined; readonly unlock: () => Promise<void> },
  ) {
    this.diskId = diskId
    this.storage = new MemoryStorage(start && { snapshot: start })
    this.#unlock = unlock
  }

  append(_record: LogRecord, _mustSync: boolean, done: () => void): void {
    if (this.#isClosed) return
    this.#appends++
    queueMicrotask(done)
  }

  saveSnapshot(_snapshot: OwnSnapshot, _keepFrom: LogIndex): Promise<void> {
    return Promise.resolve()
  }

  stats(): DiskLogStats {
    return {
      appends: this.#appends,
      records: 0,
      syncs: 0,
      bytes: 0,
      waiting: 0,
      segments: 0,
      snapshotBytes: 0,
      tornBytes: 0,
      syncMsMedian: 0,
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#unlock()
  }
}
