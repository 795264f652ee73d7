/** In-memory log files and their expected content, for tests of layout and recovery. */
import { crc32 } from 'node:zlib'
import { expect } from 'vitest'
import type { FrameFormat } from '../src/core/log-frames.ts'
import type { LogItem, ReferredSnapshot } from '../src/core/log-items.ts'
import { type FoundLog, LogReader } from '../src/core/log-reader.ts'
import { keptSnapshots, storageOf, usableSnapshots } from '../src/core/log-recovery.ts'
import { sealSegmentHead, snapshotName } from '../src/core/log-segments.ts'
import { LogWriter, type PlacedFrame } from '../src/core/log-writer.ts'
import {
  type Entry,
  type HardState,
  type LogIndex,
  MemoryStorage,
  type Snapshot,
} from '../src/index.ts'

export const FORMAT: FrameFormat = { checksum: crc32, salt: 77, alignment: 64 }
export const SEGMENT_BYTES = 1_024
export const DISK_ID = '00112233445566ff'

const NEW_LOG: Omit<FoundLog, 'entries' | 'last'> = {
  hardState: new MemoryStorage().hardState,
  snapshots: [],
  keepFrom: 1,
  segments: [],
  position: { segment: 1, offset: FORMAT.alignment, frame: 1 },
}

/** The files of one disk. Writes are durable, and tests tear them explicitly. */
export class LogDisk {
  /** The segments by number, padded with zeros to {@link SEGMENT_BYTES}. */
  readonly segments = new Map<number, Uint8Array>()
  /** The names of the snapshot files. */
  readonly snapshots = new Set<string>()

  copy(): LogDisk {
    const copy = new LogDisk()
    for (const [number, bytes] of this.segments) copy.segments.set(number, bytes.slice())
    for (const name of this.snapshots) copy.snapshots.add(name)
    return copy
  }

  makeSegment(number: number): void {
    const bytes = new Uint8Array(SEGMENT_BYTES)
    bytes.set(sealSegmentHead({ diskId: DISK_ID, number }, FORMAT))
    this.segments.set(number, bytes)
  }

  write({ segment, offset, bytes }: PlacedFrame): void {
    const old = this.segments.get(segment) ?? new Uint8Array()
    const file = new Uint8Array(Math.max(old.length, offset + bytes.length))
    file.set(old)
    file.set(bytes, offset)
    this.segments.set(segment, file)
  }

  find(): FoundLog {
    const reader = new LogReader(FORMAT, DISK_ID)
    for (const [number, bytes] of [...this.segments].sort(([a], [b]) => a - b)) {
      reader.add(number, bytes)
    }
    return reader.finish()
  }

  /** Recovers the log as the real one does, except that snapshots have no data. */
  recover(): { readonly storage: MemoryStorage; readonly writer: LogWriter } {
    const found = this.find()
    const isThere = ({ id }: Snapshot): boolean => this.snapshots.has(snapshotName(id))
    const usable = usableSnapshots(found)
    const taken = usable.find(isThere)
    if (usable.length > 0) expect(taken, 'a snapshot').toBeDefined()
    const snapshots = keptSnapshots(found, { taken, isThere })
    const writer = new LogWriter(INIT, { ...found, snapshots })
    const { segment, offset } = found.position
    this.segments.get(segment)?.fill(0, offset)
    return { storage: storageOf(found, taken), writer }
  }
}

const INIT = { format: FORMAT, segmentBytes: SEGMENT_BYTES }

export function newWriter(): LogWriter {
  return new LogWriter(INIT, NEW_LOG)
}

/** A model of what a log should contain. */
export class LogModel {
  hardState: HardState = NEW_LOG.hardState
  snapshot: ReferredSnapshot | undefined
  keepFrom: LogIndex = 1
  lastIndex: LogIndex = 0
  readonly entries = new Map<LogIndex, Entry>()

  copy(): LogModel {
    const copy = new LogModel()
    const { hardState, snapshot, keepFrom, lastIndex } = this
    Object.assign(copy, { hardState, snapshot, keepFrom, lastIndex })
    for (const [index, entry] of this.entries) copy.entries.set(index, entry)
    return copy
  }

  take(item: LogItem): void {
    if (item.type === 'end') return
    if (item.type === 'kept') {
      this.snapshot = item.snapshot
      this.keepFrom = Math.max(this.keepFrom, item.keepFrom)
      return
    }
    const { hardState, snapshot, entries } = item.record
    if (hardState !== undefined) this.hardState = hardState
    if (snapshot !== undefined) {
      this.snapshot = snapshot
      this.keepFrom = snapshot.id.index + 1
      this.lastIndex = snapshot.id.index
      this.entries.clear()
    }
    const [first] = entries
    if (first === undefined) return
    for (let index = first.index; index <= this.lastIndex; index++) this.entries.delete(index)
    for (const entry of entries) this.entries.set(entry.index, entry)
    this.lastIndex = first.index + entries.length - 1
  }

  /** Checks that `storage` holds exactly what the model expects. */
  check(storage: MemoryStorage): void {
    const { term, vote, commit } = this.hardState
    const snapshotIndex = this.snapshot?.id.index ?? 0
    expect(storage.hardState).toEqual({ term, vote, commit: Math.max(commit, snapshotIndex) })
    expect(storage.snapshot()?.id).toEqual(this.snapshot?.id)
    expect(storage.membership.voters).toEqual(this.snapshot?.membership.voters ?? [])
    expect(storage.lastIndex).toBe(this.lastIndex)
    expect(storage.firstIndex).toBeLessThanOrEqual(snapshotIndex + 1)
    // The first entry found only supplies the term that precedes the others.
    expect(storage.firstIndex).toBeLessThanOrEqual(this.keepFrom + 1)
    const { firstIndex } = storage
    const all = [...this.entries.values()].filter(({ index }) => index >= firstIndex)
    all.sort((one, other) => one.index - other.index)
    expect(storage.entries(firstIndex, this.lastIndex + 1, Infinity)).toEqual(all)
  }
}
