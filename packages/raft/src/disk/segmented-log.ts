import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { Serial } from '@mycelium/interface/serial'
import { unlessAborted } from '@mycelium/interface/system'
import { decodeReference, encodeReference, type LogItem } from '../core/log-items.ts'
import { segmentName, snapshotName } from '../core/log-segments.ts'
import type { LogWriter, ObsoleteFiles } from '../core/log-writer.ts'
import type { MemoryStorage } from '../core/memory-storage.ts'
import { bytesOf } from '../core/storage.ts'
import type { LogIndex, Snapshot } from '../core/types.ts'
import { DiskError, DiskFullError, InvariantError } from '../errors.ts'
import type { LogRecord } from '../wire.ts'
import type { DiskIdentity } from './disk-format.ts'
import type { DiskLog, DiskLogStats, OwnSnapshot } from './disk-log.ts'
import { GroupCommit, type Job } from './group-commit.ts'
import { removeFile } from './private-files.ts'
import { SegmentWriter } from './segment-writer.ts'
import { writeSnapshot } from './snapshot-file.ts'

/** The write size for a local snapshot, which competes with the log (see `segment-file.ts`). */
const OWN_CHUNK_BYTES = 256 * 2 ** 10
/** The write size for a snapshot from the leader, which blocks all later records. */
const RECEIVED_CHUNK_BYTES = 4 * 2 ** 20

export interface SegmentedLogInit {
  readonly identity: DiskIdentity
  readonly folder: string
  readonly segmentBytes: number
  readonly storage: MemoryStorage
  readonly writer: LogWriter
  /** The segment at the writer's position. */
  readonly current: FileHandle
  /** The next segment, if it exists. */
  readonly spare: FileHandle | undefined
  readonly tornBytes: number
  /** Releases the directory lock. */
  readonly unlock: () => Promise<void>
}

/** The {@link DiskLog} that stores records in segment files and snapshots beside them. */
export class SegmentedLog implements DiskLog {
  readonly #init: SegmentedLogInit
  readonly #writer: LogWriter
  readonly #segments: SegmentWriter
  readonly #commits: GroupCommit
  /** The last index passed to `append`. */
  #lastIndex: LogIndex
  #newestSnapshot: LogIndex
  /** The queue that serializes snapshot writes and file deletions. */
  readonly #fileTasks = new Serial()
  #isSaving = false
  readonly #failing = new AbortController()
  readonly #closing = new AbortController()
  #closed: Promise<void> | undefined
  #appends = 0

  constructor(init: SegmentedLogInit) {
    const { identity, folder, segmentBytes, storage, writer, current, spare } = init
    this.#init = init
    this.#writer = writer
    const { segment } = writer.position
    this.#segments = new SegmentWriter(
      { ...identity, folder, segmentBytes, segment, current, spare },
      (error) => this.#fail(error),
    )
    const deps = { writer, segments: this.#segments }
    this.#commits = new GroupCommit(deps, (jobs) => this.#deleteObsolete(jobs))
    this.#lastIndex = storage.lastIndex
    this.#newestSnapshot = storage.snapshot()?.id.index ?? 0
  }

  get diskId(): string {
    return this.#init.identity.diskId
  }

  get storage(): MemoryStorage {
    return this.#init.storage
  }

  get failed(): AbortSignal {
    return this.#failing.signal
  }

  stats(): DiskLogStats {
    const { waiting, items, bytes, times } = this.#commits.stats
    const states = this.#writer.snapshots.map(({ data }) => decodeReference(data).bytes)
    return {
      appends: this.#appends,
      records: items,
      syncs: times.count,
      bytes,
      waiting,
      segments: this.#writer.segmentCount,
      snapshotBytes: states.reduce((sum, one) => sum + one, 0),
      tornBytes: this.#init.tornBytes,
      syncMsMedian: times.median,
    }
  }

  append(record: LogRecord, mustSync: boolean, done: () => void): void {
    if (this.#closed !== undefined || this.failed.aborted) return
    this.#appends++
    const { snapshot, entries } = record
    if (snapshot !== undefined) this.#lastIndex = snapshot.id.index
    const first = entries.at(0)?.index ?? 0
    if (first > this.#lastIndex + 1) {
      // A log with a gap could not be recovered.
      return this.#fail(new InvariantError(`entry ${first} does not follow ${this.#lastIndex}`))
    }
    this.#lastIndex = entries.at(-1)?.index ?? this.#lastIndex
    const job: Job = {
      item: snapshot === undefined ? { type: 'record', record } : undefined,
      bytes: entries.reduce((sum, entry) => sum + bytesOf(entry), 0),
      isHint: !mustSync && snapshot === undefined && entries.length === 0,
      done,
    }
    this.#commits.push(job)
    if (snapshot !== undefined) void this.#saveReceived(job, record, snapshot)
  }

  /** Writes a received snapshot to its file. It takes effect when the record is durable. */
  async #saveReceived(job: Job, record: LogRecord, snapshot: Snapshot): Promise<void> {
    const { id, membership, data } = snapshot
    this.#newestSnapshot = id.index
    try {
      const reference = await this.#writeSnapshot(
        { id, membership, parts: [data] },
        {
          chunkBytes: RECEIVED_CHUNK_BYTES,
          signal: this.failed,
        },
      )
      const referred = { id, membership, data: encodeReference(reference) }
      job.item = { type: 'record', record: { ...record, snapshot: referred } }
      this.#commits.schedule()
    } catch (error) {
      this.#fail(error)
    }
  }

  async saveSnapshot(snapshot: OwnSnapshot, keepFrom: LogIndex): Promise<void> {
    const { id, membership } = snapshot
    if (!Number.isSafeInteger(keepFrom) || keepFrom < 1 || keepFrom > id.index + 1) {
      throw new RangeError(`keepFrom must be in 1..${id.index + 1}, got ${keepFrom}`)
    }
    if (this.#isSaving) throw new InvariantError('a snapshot is being saved already')
    if (id.index > this.#lastIndex) {
      throw new InvariantError(`snapshot ${id.index} is beyond entry ${this.#lastIndex}`)
    }
    const signal = AbortSignal.any([this.failed, this.#closing.signal])
    signal.throwIfAborted()
    if (id.index <= this.#newestSnapshot) return
    this.#isSaving = true
    try {
      const how = { chunkBytes: OWN_CHUNK_BYTES, signal }
      const data = encodeReference(await this.#writeSnapshot(snapshot, how))
      signal.throwIfAborted()
      await this.#keep({ type: 'kept', snapshot: { id, membership, data }, keepFrom })
    } catch (error) {
      // An error from producing the parts goes to the caller and does not fail the log.
      if (error instanceof DiskError || error instanceof DiskFullError) this.#fail(error)
      throw error
    } finally {
      this.#isSaving = false
    }
  }

  #writeSnapshot(
    { id, parts }: OwnSnapshot,
    how: { readonly chunkBytes: number; readonly signal: AbortSignal },
  ): ReturnType<typeof writeSnapshot> {
    const { identity, folder } = this.#init
    return this.#fileTasks.run(() => writeSnapshot({ ...identity, folder, id }, { parts, ...how }))
  }

  async #keep(item: Extract<LogItem, { type: 'kept' }>): Promise<void> {
    const { id } = item.snapshot
    if (id.index <= this.#newestSnapshot) {
      return await this.#fileTasks.run(() => this.#remove({ segments: [], snapshots: [id] }))
    }
    this.#newestSnapshot = id.index
    await this.#unlessFailed(
      new Promise((done) => this.#commits.push({ item, bytes: 0, isHint: false, done })),
    )
    // Wait until the obsolete files are deleted.
    await this.#fileTasks.idle
    this.failed.throwIfAborted()
  }

  async #unlessFailed(durable: Promise<void>): Promise<void> {
    await unlessAborted(durable, this.failed)
    this.failed.throwIfAborted()
  }

  /** Deletes the files that a newly durable snapshot has made obsolete. */
  #deleteObsolete(jobs: readonly Job[]): void {
    if (!jobs.some(({ item }) => refersToSnapshot(item))) return
    const obsoleteFiles = this.#writer.takeObsolete()
    this.#fileTasks.run(() => this.#remove(obsoleteFiles)).catch((error) => this.#fail(error))
  }

  /** Deletes files durably one by one, so that a crash cannot leave a gap. */
  async #remove({ segments, snapshots }: ObsoleteFiles): Promise<void> {
    const names = [...segments.map(segmentName), ...snapshots.map(snapshotName)]
    for (const name of names) await removeFile(join(this.#init.folder, name))
  }

  #fail(error: unknown): void {
    if (this.failed.aborted) return
    this.#commits.stop()
    this.#failing.abort(error)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#close())
  }

  async #close(): Promise<void> {
    this.#closing.abort(new DOMException('the log was closed', 'AbortError'))
    if (!this.failed.aborted) {
      await this.#unlessFailed(this.#commits.flush()).catch(() => undefined)
    }
    this.#commits.stop()
    await this.#commits.idle()
    await this.#fileTasks.idle
    await this.#segments.close().finally(this.#init.unlock)
  }
}

function refersToSnapshot(item: LogItem | undefined): boolean {
  return item?.type === 'kept' || (item?.type === 'record' && item.record.snapshot !== undefined)
}
