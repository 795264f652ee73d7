import type { SnapshotInit } from './driver-ports.ts'
import type { MemoryStorage } from './memory-storage.ts'
import { bytesOf } from './storage.ts'
import type { Entry, LogIndex } from './types.ts'

const MIB = 2 ** 20
/**
 * With this many entries a snapshot is due however large it is. An entry takes some 300 bytes of
 * heap besides its data, so a log of small entries as large as a state of 1 GiB would not fit.
 */
const ENTRIES_MAX = 1_000_000

/** Decides when a snapshot is due, and how much of the log stays before it. */
export class SnapshotPolicy {
  readonly #config: Required<SnapshotInit>
  #entries = 0
  #bytes = 0
  #isRequested = false
  /** The size of the last snapshot. */
  #snapshotBytes: number

  /** @throws {RangeError} if a value of `init` is out of range */
  constructor(init: SnapshotInit, snapshotBytes: number) {
    const {
      snapshotEntries = 50_000,
      snapshotBytes: every = 8 * MIB,
      keptEntries = 5_000,
      keptBytes = 4 * MIB,
    } = init
    this.#config = { snapshotEntries, snapshotBytes: every, keptEntries, keptBytes }
    for (const [name, value] of Object.entries(this.#config)) {
      const min = name.startsWith('kept') ? 0 : 1
      if (!Number.isSafeInteger(value) || value < min) {
        throw new RangeError(`${name} must be an integer of at least ${min}, got ${value}`)
      }
    }
    this.#snapshotBytes = snapshotBytes
  }

  applied(entry: Entry): void {
    this.#entries++
    this.#bytes += bytesOf(entry)
  }

  /** Makes a snapshot due, however short the log is. */
  request(): void {
    this.#isRequested = true
  }

  get isDue(): boolean {
    if (this.#isRequested) return true
    const { snapshotEntries, snapshotBytes } = this.#config
    const isLong = this.#entries >= snapshotEntries || this.#bytes >= snapshotBytes
    return isLong && (this.#bytes >= this.#snapshotBytes || this.#entries >= ENTRIES_MAX)
  }

  /** Resets the counters when a snapshot is started, or one of `snapshotBytes` is received. */
  begun(snapshotBytes: number = this.#snapshotBytes): void {
    this.#isRequested = false
    this.#entries = 0
    this.#bytes = 0
    this.#snapshotBytes = snapshotBytes
  }

  /** Yields the parts of a snapshot and records their total size. */
  *measured(parts: Iterable<Uint8Array>): Iterable<Uint8Array> {
    let bytes = 0
    for (const part of parts) {
      bytes += part.byteLength
      yield part
    }
    this.#snapshotBytes = bytes
  }

  /** Returns the first index to keep after a snapshot at `index`. */
  keepFrom(storage: MemoryStorage, index: LogIndex): LogIndex {
    const { keptEntries, keptBytes } = this.#config
    const first = Math.max(storage.firstIndex, index + 1 - keptEntries)
    const entries = storage.entries(first, index + 1, Infinity)
    let bytes = 0
    for (const entry of entries.toReversed()) {
      bytes += bytesOf(entry)
      if (bytes > keptBytes) return entry.index + 1
    }
    return first
  }
}
