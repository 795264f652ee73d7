/**
 * Decides how the checkpoints that a standby has applied reach its disk, without I/O.
 *
 * They wait in memory, and are stored in batches. A batch is atomic: its entry in the journal
 * commits it. An overwrite is part of that entry, and reaches the image afterwards.
 * Long runs of data that replace zeroes go straight to the image, and are synced before the entry.
 * A mark in the journal precedes them, by which a recovery zeroes them unless they were committed.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { costOf, type DiskWrite, type SnapshotMark } from './disk-write.ts'
import { type DiskRange, partOf, runsOf, WriteMap } from './write-map.ts'

export type JournalEntry =
  /** These ranges hold zeroes, whatever the image has there. */
  | { readonly type: 'mark'; readonly ranges: readonly DiskRange[] }
  /** The changes up to checkpoint `epoch`: `writes`, and what the image has in `direct`. */
  | {
      readonly type: 'commit'
      readonly epoch: number
      readonly writes: readonly DiskWrite[]
      readonly direct: readonly DiskRange[]
    }

/** What the state file says of a replica. */
export interface StoredReplica {
  readonly epoch: number
  readonly isMarked?: boolean
}

/** Each step begins when the one before has ended. */
export type WriteBackStep =
  /** Append to the journal, durably. */
  | { readonly type: 'append'; readonly entry: JournalEntry }
  /** Call {@link WriteBackCore.lighten}. */
  | { readonly type: 'lighten'; readonly bytes: number }
  /** Call {@link WriteBackCore.committed}. */
  | { readonly type: 'committed' }
  /** Write to the image, in any order. */
  | { readonly type: 'write'; readonly writes: readonly DiskWrite[] }
  | { readonly type: 'sync' }
  | { readonly type: 'snapshot'; readonly name: string }
  /** Replace the state file, durably. */
  | { readonly type: 'store'; readonly state: StoredReplica }
  /** Empty the journal, durably. */
  | { readonly type: 'clear' }

/** The time in which a disk should be able to store all writes that were acknowledged. */
export const BACKLOG_MS = 150

export interface WriteBackLimits {
  /** The bounds of the backlog, whatever the disk's speed. The upper one limits memory. */
  readonly backlogBytesMin: number
  readonly backlogBytesMax: number
  /** The least that the image's cache holds before it is synced only to keep it small. */
  readonly cachedBytesMin: number
  /** The least that is written directly in a batch, which costs one or two more syncs. */
  readonly directBytesMin: number
  /** The shortest run that is written directly. Scattered writes are faster in the journal. */
  readonly runBytesMin: number
  /** The size at which the journal is emptied. A larger one takes longer to recover. */
  readonly journalBytesMax: number
  /** The time without direct writes after which the marks go, which older versions refuse. */
  readonly quietMs: number
}

export const WRITE_BACK_LIMITS: WriteBackLimits = {
  backlogBytesMin: 2 ** 18,
  backlogBytesMax: 64 * 2 ** 20,
  cachedBytesMin: 2 ** 20,
  directBytesMin: 2 ** 17,
  runBytesMin: 2 ** 15,
  journalBytesMax: 64 * 2 ** 20,
  quietMs: 60_000,
}

/** A mark reaches this many times a run's length beyond it, so that a long file needs few marks. */
const AHEAD_FACTOR = 32
const AHEAD_BYTES_MAX = 64 * 2 ** 20
/** The number of marked ranges at which the journal is emptied. */
const MARKS_MAX = 4_096
/** Longer runs of zeroes become holes, which cost about as much as writing this many bytes. */
const ZEROES_COST_MAX = 2 ** 20

const bytesIn = (writes: readonly DiskWrite[]): number =>
  writes.reduce((sum, write) => sum + costOf(write), 0)

/** Returns the work of writing to the image, in bytes. */
const workOf = (writes: readonly DiskWrite[]): number =>
  writes.reduce((sum, { bytes, length }) => sum + (bytes ? length : zeroesCostOf(length)), 0)

const zeroesCostOf = (length: number): number => Math.min(length, ZEROES_COST_MAX)

/** Adds a journal's next entry to the writes that a recovery must apply to the image. */
export function replay(lacking: WriteMap, entry: JournalEntry): void {
  if (entry.type === 'commit') for (const range of entry.direct) lacking.remove(range)
  for (const write of entry.type === 'mark' ? entry.ranges : entry.writes) lacking.put(write)
}

export class WriteBackCore {
  readonly #limits: WriteBackLimits
  #stored: StoredReplica
  /** The writes that wait for the next batch, and the last checkpoint among them. */
  #queue = new WriteMap()
  #queueEpoch: number
  /** The writes that are being stored, and the last checkpoint of that or the previous batch. */
  #batch = new WriteMap()
  #batchEpoch: number
  #isCommitted = true
  /** The work of the batch that still counts as backlog. */
  #batchBytes = 0
  /** The ranges that a recovery would zero. */
  #marked = new WriteMap()
  #directAt: MonotonicMs = -Infinity
  /** The work of the writes to the image since its last sync. */
  #cachedBytes = 0
  /** What the disk stores in {@link BACKLOG_MS}, as far as that has been measured. */
  #backlogBytesMax: number

  /** @param epoch - the checkpoint that the image holds, which may be later than the stored one */
  constructor(stored: StoredReplica, epoch: number, limits: WriteBackLimits = WRITE_BACK_LIMITS) {
    this.#limits = limits
    this.#stored = stored
    this.#queueEpoch = epoch
    this.#batchEpoch = epoch
    this.#backlogBytesMax = limits.backlogBytesMin
  }

  /** Accepts the next checkpoint. */
  add(epoch: number, writes: readonly DiskWrite[]): void {
    for (const write of writes) this.#queue.put(write)
    this.#queueEpoch = epoch
  }

  get hasQueue(): boolean {
    return this.#queue.writes.length > 0
  }

  /** Returns true if the last checkpoint may be acknowledged. A flush covers all earlier ones. */
  mayAcknowledge(isUnflushed: boolean): boolean {
    const isDurable = !this.hasQueue && this.#isCommitted
    const backlogBytes = this.#batchBytes + workOf(this.#queue.writes)
    return (isUnflushed || isDurable) && backlogBytes <= this.#backlogBytesMax
  }

  /** Returns the writes in a range that the image may lack, oldest first. */
  pendingIn(range: DiskRange): readonly DiskWrite[] {
    return [...this.#batch.within(range), ...this.#queue.within(range)]
  }

  /** Makes a batch of the queue. Returns the ranges whose zeroes {@link plan} needs to know. */
  begin(): readonly DiskRange[] {
    this.#batch = this.#queue
    this.#batchEpoch = this.#queueEpoch
    this.#queue = new WriteMap()
    this.#isCommitted = false
    this.#batchBytes = workOf(this.#batch.writes)
    const runs = this.#longRuns(this.#batch.writes.filter(({ bytes }) => bytes))
    if (runs.reduce((sum, { length }) => sum + length, 0) < this.#limits.directBytesMin) return []
    return runsOf(
      runs.map(({ offset, length }) => {
        return { offset, length: length + Math.min(length * AHEAD_FACTOR, AHEAD_BYTES_MAX) }
      }),
    )
  }

  /** Returns the steps that store the batch. `zeroes` are ranges of the image, in order. */
  plan(zeroes: readonly DiskRange[], now: MonotonicMs): WriteBackStep[] {
    const ranges = this.#longRuns(zeroes)
    const empty = new WriteMap(ranges)
    const found = this.#batch.writes.flatMap((write) =>
      write.bytes ? empty.within(write).map((range) => partOf(write, range)) : [],
    )
    const direct = workOf(found) < this.#limits.directBytesMin ? [] : found
    const steps = direct.length > 0 ? this.#writeDirectly(direct, ranges, now) : []
    const rest = new WriteMap(this.#batch.writes)
    for (const write of direct) rest.remove(write)
    steps.push(this.#commit(rest.writes, runsOf(direct)), { type: 'committed' })
    steps.push(this.#write(rest.writes))
    // A later sync of the image must not find seconds of work.
    const cachedBytesMax = Math.max(this.#backlogBytesMax, this.#limits.cachedBytesMin)
    return this.#cachedBytes > cachedBytesMax ? [...steps, this.#sync()] : steps
  }

  /** Reports that the image has synced a part of the batch, so the next checkpoint may come. */
  lighten(bytes: number): void {
    this.#batchBytes -= bytes
  }

  /** Reports that the batch survives a power failure. */
  committed(): void {
    this.#isCommitted = true
  }

  /** Reports that the image has the batch, and how long all its steps took. */
  end(ms: number): void {
    const { backlogBytesMin, backlogBytesMax } = this.#limits
    const bytes = (bytesIn(this.#batch.writes) * BACKLOG_MS) / Math.max(ms, 1)
    // The time of a small batch is that of its syncs, so it can only prove the disk faster.
    const measured = ms > BACKLOG_MS ? bytes : Math.max(bytes, this.#backlogBytesMax)
    this.#backlogBytesMax = Math.min(Math.max(measured, backlogBytesMin), backlogBytesMax)
    this.#batch = new WriteMap()
    this.#batchBytes = 0
  }

  /** Returns the steps that store a checkpoint with snapshots. No other writes may be pending. */
  planSnapshots(
    epoch: number,
    writes: readonly DiskWrite[],
    snapshots: readonly SnapshotMark[],
  ): WriteBackStep[] {
    this.#queueEpoch = epoch
    this.#batchEpoch = epoch
    // The journal omits snapshots, since a replay finds later writes applied already.
    const steps = writes.length > 0 ? [this.#commit(writes, [])] : []
    let done = 0
    for (const { name, writeCount } of snapshots) {
      const before = new WriteMap(writes.slice(done, (done = writeCount)))
      steps.push(this.#write(before.writes), { type: 'snapshot', name })
    }
    return [...steps, this.#write(new WriteMap(writes.slice(done)).writes)]
  }

  /** Returns the steps that are due between two batches. */
  tidy(journalBytes: number, now: MonotonicMs): WriteBackStep[] {
    const { journalBytesMax, quietMs } = this.#limits
    if (this.#stored.isMarked === true && now - this.#directAt >= quietMs) return this.unmark()
    const isLong = journalBytes > journalBytesMax || this.#marked.writes.length > MARKS_MAX
    return isLong ? this.shorten() : []
  }

  /** Returns the steps that empty the journal between two batches. */
  shorten(): WriteBackStep[] {
    this.#marked = new WriteMap()
    // The state must record the journal's checkpoints before they go.
    const store = this.#store({ ...this.#stored, epoch: this.#batchEpoch })
    return [this.#sync(), store, { type: 'clear' }]
  }

  /** Returns the steps after which versions that know no marks can open the disk. */
  unmark(): WriteBackStep[] {
    if (this.#stored.isMarked !== true) return []
    return [...this.shorten(), this.#store({ epoch: this.#batchEpoch })]
  }

  #longRuns(ranges: readonly DiskRange[]): readonly DiskRange[] {
    return runsOf(ranges).filter(({ length }) => length >= this.#limits.runBytesMin)
  }

  #writeDirectly(
    writes: readonly DiskWrite[],
    ranges: readonly DiskRange[],
    now: MonotonicMs,
  ): WriteBackStep[] {
    const steps: WriteBackStep[] = []
    this.#directAt = now
    if (this.#stored.isMarked !== true) steps.push(this.#store({ ...this.#stored, isMarked: true }))
    if (!writes.every((write) => this.#marked.covers(write))) {
      steps.push({ type: 'append', entry: { type: 'mark', ranges } })
      for (const range of ranges) this.#marked.put(range)
    }
    return [...steps, this.#write(writes), this.#sync(), { type: 'lighten', bytes: workOf(writes) }]
  }

  #commit(writes: readonly DiskWrite[], direct: readonly DiskRange[]): WriteBackStep {
    for (const range of [...writes, ...direct]) this.#marked.remove(range)
    return { type: 'append', entry: { type: 'commit', epoch: this.#batchEpoch, writes, direct } }
  }

  #write(writes: readonly DiskWrite[]): WriteBackStep {
    this.#cachedBytes += workOf(writes)
    return { type: 'write', writes }
  }

  #sync(): WriteBackStep {
    this.#cachedBytes = 0
    return { type: 'sync' }
  }

  #store(state: StoredReplica): WriteBackStep {
    this.#stored = state
    return { type: 'store', state }
  }
}
