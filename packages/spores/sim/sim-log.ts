/**
 * A member's log in one file of a simulated disk. The real log's layout and recovery are tested in
 * `@mycelium/raft`; here it is enough that unsynced data may be lost or torn.
 */
import { crc32 } from 'node:zlib'
import type { Clock, Random } from '@mycelium/interface'
import {
  decodeRecord,
  encodeRecord,
  type EntryId,
  type LogIndex,
  type LogRecord,
  type MemberLog,
  MemoryStorage,
  type Snapshot,
} from '@mycelium/raft'
import type { Coverage, SimulatedDisk } from '@mycelium/simulator'

export interface SimLogDeps {
  readonly disk: SimulatedDisk
  readonly file: string
  readonly clock: Clock
  readonly random: Random
  readonly coverage: Coverage
  /** The longest duration of one sync. With 0, a sync completes at once. */
  readonly syncMsMax: number
  /** The present state of a disk that may hang or be slow. */
  readonly health?: { readonly isDiskStuck: boolean; readonly syncMsMin: number }
}

/** A frame holds a driver record, the start of a compacted log, or a saved snapshot. */
const KINDS = ['record', 'base', 'kept'] as const
type Kind = (typeof KINDS)[number]

const HEAD_BYTES = 9
/** The longest time that saving a snapshot takes. */
const SAVE_MS_MAX = 20
/** The interval at which a hung disk is tried again. */
const HUNG_POLL_MS = 50
const NOTHING = {
  membership: {
    voters: [],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  },
  data: new Uint8Array(),
} as const

function frameOf(kind: Kind, record: LogRecord): Uint8Array {
  const body = encodeRecord(record)
  const frame = Buffer.alloc(HEAD_BYTES + body.length)
  frame.writeUInt32LE(body.length, 0)
  frame.writeUInt32LE(crc32(body), 4)
  frame.writeUInt8(KINDS.indexOf(kind), 8)
  frame.set(body, HEAD_BYTES)
  return frame
}

/** Encodes a whole log in the fewest frames. */
function framesOf(storage: MemoryStorage): Uint8Array {
  const { hardState, firstIndex, lastIndex } = storage
  const snapshot = storage.snapshot()
  const base: EntryId = { index: firstIndex - 1, term: storage.term(firstIndex - 1) ?? 0 }
  const entries = storage.entries(firstIndex, lastIndex + 1, Infinity)
  if (snapshot === undefined || snapshot.id.index === base.index) {
    return frameOf('record', { hardState, entries, ...(snapshot && { snapshot }) })
  }
  return Buffer.concat([
    frameOf('base', { snapshot: { id: base, ...NOTHING }, entries: [] }),
    frameOf('record', { hardState, entries }),
    frameOf('kept', { snapshot, entries: [] }),
  ])
}

/** Applies one frame to the storage. */
function take(storage: MemoryStorage, kind: Kind, record: LogRecord): MemoryStorage {
  const { snapshot, hardState, entries } = record
  switch (kind) {
    case 'record':
      storage.persist({ entries, ...(snapshot && { snapshot }), ...(hardState && { hardState }) })
      return storage
    case 'base':
      return new MemoryStorage(snapshot && { snapshot })
    case 'kept':
      if (snapshot !== undefined) storage.keep(snapshot)
      return storage
  }
}

/** Reads a file's frames up to the first torn one. */
function scan(bytes: Uint8Array): { readonly storage: MemoryStorage; readonly length: number } {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let storage = new MemoryStorage()
  let at = 0
  while (buffer.length >= at + HEAD_BYTES) {
    const length = buffer.readUInt32LE(at)
    const kind = KINDS[buffer.readUInt8(at + 8)]
    const body = buffer.subarray(at + HEAD_BYTES, at + HEAD_BYTES + length)
    if (kind === undefined || body.length < length) break
    if (crc32(body) !== buffer.readUInt32LE(at + 4)) break
    storage = take(storage, kind, decodeRecord(Uint8Array.from(body)))
    at += HEAD_BYTES + length
  }
  // A local snapshot covers only committed entries, even if the commit index was never written.
  const commit = Math.max(storage.hardState.commit, storage.snapshot()?.id.index ?? 0)
  storage.hardState = { ...storage.hardState, commit }
  return { storage, length: at }
}

/** Reads a log file, including entries that are not known to be committed. */
export function readLog(disk: SimulatedDisk, file: string): MemoryStorage {
  return scan(disk.read(file) ?? new Uint8Array()).storage
}

/** Creates a log with this content, which is durable at once. */
export function writeLog(disk: SimulatedDisk, file: string, storage: MemoryStorage): void {
  disk.replace(file, framesOf(storage))
}

export class SimLog {
  /** The log as it was recovered. The driver keeps it up to date. */
  readonly storage: MemoryStorage
  readonly #deps: SimLogDeps
  /** The content of the file, whether durable or not. */
  readonly #written: MemoryStorage
  #waiting: (() => void)[] = []
  #isSyncing = false

  constructor(deps: SimLogDeps) {
    this.#deps = deps
    const { disk, file, coverage } = deps
    // The file may hold unsynced data of an earlier run, which could still be lost.
    disk.sync(file)
    const bytes = disk.read(file) ?? new Uint8Array()
    const { storage, length } = scan(bytes)
    if (length < bytes.length) {
      coverage.hit('torn end of a log cut off')
      disk.truncate(file, length)
    }
    this.storage = storage
    this.#written = scan(bytes).storage
  }

  write(record: LogRecord, done: () => void): void {
    const { disk, file } = this.#deps
    disk.append(file, frameOf('record', record))
    take(this.#written, 'record', record)
    this.#waiting.push(done)
    this.#sync()
  }

  /** Runs one sync for all waiting writers. */
  #sync(): void {
    const { disk, file, random, syncMsMax, health } = this.#deps
    if (this.#isSyncing || this.#waiting.length === 0) return
    const batch = this.#waiting
    this.#waiting = []
    if (syncMsMax === 0 && health === undefined) {
      disk.sync(file)
      for (const done of batch) done()
      return
    }
    this.#isSyncing = true
    this.#after((health?.syncMsMin ?? 0) + random.below(syncMsMax + 1), () => {
      this.#isSyncing = false
      disk.sync(file)
      for (const done of batch) done()
      this.#sync()
    })
  }

  /** Completes disk work after `ms`, or later while the disk hangs. */
  #after(ms: number, complete: () => void): void {
    const { clock, health } = this.#deps
    clock.schedule(clock.now() + ms, () =>
      health?.isDiskStuck ? this.#after(HUNG_POLL_MS, complete) : complete(),
    )
  }

  /** Saves a local snapshot, and drops the entries before `keepFrom`. */
  save(snapshot: Snapshot, keepFrom: LogIndex, done: () => void): void {
    const { random, disk, file, coverage } = this.#deps
    this.#after(random.below(SAVE_MS_MAX + 1), () => {
      const written = this.#written
      if (snapshot.id.index > (written.snapshot()?.id.index ?? 0)) {
        coverage.hit('snapshot taken')
        written.keep(snapshot)
        written.compact(keepFrom - 1)
        disk.replace(file, framesOf(written))
      }
      done()
    })
  }
}

/** Returns the log as a Raft member takes it. */
export function memberLogOf(log: SimLog, diskId: string): MemberLog {
  return {
    diskId,
    storage: log.storage,
    failed: new AbortController().signal,
    append: (record, _mustSync, done) => log.write(record, done),
    saveSnapshot: ({ parts, ...head }, keepFrom) =>
      new Promise((done) => log.save({ ...head, data: Buffer.concat([...parts]) }, keepFrom, done)),
  }
}
