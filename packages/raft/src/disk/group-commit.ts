import type { LogItem } from '../core/log-items.ts'
import type { LogWriter } from '../core/log-writer.ts'
import type { HardState } from '../core/types.ts'
import type { SegmentWriter } from './segment-writer.ts'
import { SyncTimes } from './sync-times.ts'

/**
 * The maximum bytes of entries in a frame with several items. A higher value means fewer frames
 * under load; with a lower one, the first items wait less for the last.
 */
const FRAME_BYTES_MAX = 4 * 2 ** 20

/** A queued write. */
export interface Job {
  /** The item, or `undefined` until it is ready. {@link GroupCommit.schedule} must follow then. */
  item: LogItem | undefined
  /** The size of its entries. */
  readonly bytes: number
  /** True for a lone commit index, which is written with the next item or superseded. */
  readonly isHint: boolean
  /** The completion callback. Callbacks run in order, and never synchronously. */
  readonly done: () => void
}

export interface GroupCommitStats {
  readonly waiting: number
  readonly items: number
  readonly bytes: number
  readonly times: SyncTimes
}

/**
 * Batches writes: one frame is written at a time, and jobs that arrive meanwhile share the next.
 */
export class GroupCommit {
  readonly #writer: LogWriter
  readonly #segments: SegmentWriter
  /** Called when these jobs and all placed frames are durable, before the next write starts. */
  readonly #onDurable: (jobs: readonly Job[]) => void
  #queue: Job[] = []
  /** A commit index that has not been written yet. */
  #hint: HardState | undefined
  #isScheduled = false
  #isWriting = false
  #isStopped = false
  #onIdle: (() => void) | undefined
  #items = 0
  #bytes = 0
  readonly #times = new SyncTimes()

  constructor(
    deps: { readonly writer: LogWriter; readonly segments: SegmentWriter },
    onDurable: (jobs: readonly Job[]) => void,
  ) {
    this.#writer = deps.writer
    this.#segments = deps.segments
    this.#onDurable = onDurable
  }

  get stats(): GroupCommitStats {
    const [items, bytes, times] = [this.#items, this.#bytes, this.#times]
    return { waiting: this.#queue.length, items, bytes, times }
  }

  push(job: Job): void {
    if (this.#isStopped) return
    this.#queue.push(job)
    this.schedule()
  }

  /** Schedules a write for the end of this turn, so that all its jobs share a frame. */
  schedule(): void {
    if (this.#isWriting || this.#isScheduled) return
    this.#isScheduled = true
    queueMicrotask(() => {
      this.#isScheduled = false
      this.#writeNext()
    })
  }

  #writeNext(): void {
    if (this.#isWriting || this.#isStopped) return
    const jobs = this.#takeJobs()
    const items = this.#itemsOf(jobs)
    if (items.length === 0) {
      for (const { done } of jobs) done()
      return
    }
    this.#isWriting = true
    const startMs = performance.now()
    const frames = this.#writer.place(items)
    this.#segments.write(frames, (isDurable) => {
      this.#isWriting = false
      if (isDurable) {
        this.#times.add(performance.now() - startMs)
        this.#items += items.length
        for (const { bytes } of frames) this.#bytes += bytes.length
        this.#written(jobs)
      }
      if (!this.#isWriting) this.#onIdle?.()
    })
  }

  /** Completes the jobs. Whatever their callbacks append also goes into the next frame. */
  #written(jobs: readonly Job[]): void {
    this.#onDurable(jobs)
    for (const { done } of jobs) done()
    this.schedule()
  }

  /** Dequeues the jobs for one frame, stopping at the first whose item is not ready. */
  #takeJobs(): readonly Job[] {
    let [count, bytes] = [0, 0]
    for (const job of this.#queue) {
      bytes += job.bytes
      if (job.item === undefined || (count > 0 && bytes > FRAME_BYTES_MAX)) break
      count++
    }
    return this.#queue.splice(0, count)
  }

  /** Returns the items to write, which may be none. */
  #itemsOf(jobs: readonly Job[]): readonly LogItem[] {
    const items: LogItem[] = []
    for (const { item, isHint } of jobs) {
      const hardState = item?.type === 'record' ? item.record.hardState : undefined
      if (hardState !== undefined) this.#hint = isHint ? hardState : undefined
      if (item !== undefined && !isHint) items.push(item)
    }
    if (items.length === 0 || this.#hint === undefined) return items
    items.push({ type: 'record', record: { hardState: this.#hint, entries: [] } })
    this.#hint = undefined
    return items
  }

  /** Resolves when all earlier jobs are durable, including a deferred commit index. */
  async flush(): Promise<void> {
    await this.#wait({ entries: [] }, true)
    const hardState = this.#hint
    if (hardState !== undefined) await this.#wait({ hardState, entries: [] }, false)
  }

  #wait(record: { hardState?: HardState; entries: [] }, isHint: boolean): Promise<void> {
    return new Promise((done) =>
      this.push({ item: { type: 'record', record }, bytes: 0, isHint, done }),
    )
  }

  /** Discards the queued jobs and stops writing. */
  stop(): void {
    this.#isStopped = true
    this.#queue = []
  }

  /** Resolves when nothing is being written. */
  async idle(): Promise<void> {
    if (!this.#isWriting) return
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve
    })
  }
}
