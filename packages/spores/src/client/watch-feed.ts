import {
  KeyValueUnavailableError,
  KeyValueWatchSlowError,
  type Revision,
  WATCH_UNREAD_MAX,
  type WatchBatch,
} from '@mycelium/interface'
import type { ChangeBatch } from '../core/protocol/model.ts'

/**
 * A response with this many batches is a backlog from a replica that was cut off. Like all history,
 * it is delivered at the reader's pace.
 */
export const WATCH_BURST_BATCHES = 256
/** The maximum size of the keys and values buffered for one watch's reader. */
export const WATCH_UNREAD_BYTES_MAX: number = 16 * 2 ** 20

/** The changes to a range. */
export interface Changes {
  readonly batches: readonly ChangeBatch[]
  /** The first revision that this result does not cover. */
  readonly next: Revision
}

export interface WatchPorts {
  /** Returns the state's current revision. */
  newest(signal: AbortSignal): Promise<Revision>
  /** Returns the changes from a revision on, without waiting. */
  read(from: Revision, signal: AbortSignal): Promise<Changes>
  /** Returns the changes from a revision on as soon as there are any, or none after a timeout. */
  wait(from: Revision, signal: AbortSignal): Promise<Changes>
  /** Backs off before a retry. */
  pause(signal: AbortSignal): Promise<void>
}

/** One watch, which fetches changes and buffers them for its reader. */
export class WatchFeed {
  readonly #ports: WatchPorts
  readonly #ended = new AbortController()
  #unread: WatchBatch[] = []
  #unreadBytes = 0
  #next: Revision | undefined
  /** The revision up to which all changes have arrived. It is reported when the buffer is empty. */
  #progress: Revision = 0n
  #told: Revision = 0n
  /** True once the watch has caught up. From then on the reader must keep pace. */
  #isLive = false
  #end: { readonly error?: unknown } | undefined
  #wakeReader: (() => void) | undefined
  #wakeFeed: (() => void) | undefined

  /** @param from - the first revision, or undefined to start at the newest */
  constructor(ports: WatchPorts, from: Revision | undefined) {
    this.#ports = ports
    this.#next = from
    void this.#run()
  }

  /** Returns the next batch, or undefined after the end. Only one read may be pending. */
  async read(): Promise<WatchBatch | undefined> {
    for (;;) {
      const batch = this.#take()
      if (batch !== undefined) {
        this.#told = batch.revision
        return batch
      }
      if (this.#end !== undefined && 'error' in this.#end) throw this.#end.error
      if (this.#end !== undefined) return undefined
      await new Promise<void>((resolve) => {
        this.#wakeReader = resolve
      })
    }
  }

  /** Stops fetching. The reader still gets the buffered batches. */
  end(): void {
    this.#finish({})
  }

  /** Stops fetching. The reader gets the buffered batches and then the error. */
  fail(error: unknown): void {
    this.#finish({ error })
  }

  /** Stops fetching and drops the buffer. The reader gets only the error. */
  abort(reason: unknown): void {
    this.#unread = []
    this.#progress = this.#told
    this.#end = undefined
    this.fail(reason)
  }

  #finish(end: { readonly error?: unknown }): void {
    this.#end ??= end
    this.#ended.abort(new Error('the watch has ended'))
    this.#wakeFeed?.()
    this.#wakeReader?.()
  }

  #take(): WatchBatch | undefined {
    const batch = this.#unread.shift()
    if (batch === undefined) {
      return this.#progress > this.#told ? { revision: this.#progress, changes: [] } : undefined
    }
    this.#unreadBytes -= bytesOf(batch)
    if (this.#unread.length === 0) this.#wakeFeed?.()
    return batch
  }

  async #run(): Promise<void> {
    const { signal } = this.#ended
    while (!signal.aborted) {
      try {
        await this.#step(signal)
      } catch (error) {
        if (signal.aborted) return
        if (!(error instanceof KeyValueUnavailableError)) return this.fail(error)
        // The watch has to catch up again once a replica responds.
        this.#isLive = false
        await this.#ports.pause(signal).catch(() => {})
      }
    }
  }

  async #step(signal: AbortSignal): Promise<void> {
    if (this.#next === undefined) {
      const newest = await this.#ports.newest(signal)
      this.#next = newest + 1n
      this.#isLive = true
      this.#keep({ revision: newest, changes: [] })
    } else if (this.#isLive) {
      this.#add(await this.#ports.wait(this.#next, signal))
    } else if (this.#unread.length > 0) {
      await new Promise<void>((resolve) => {
        this.#wakeFeed = resolve
      })
    } else {
      const changes = await this.#ports.read(this.#next, signal)
      this.#isLive = changes.batches.length === 0
      this.#add(changes)
    }
  }

  #add({ batches, next }: Changes): void {
    if (batches.length >= WATCH_BURST_BATCHES) this.#isLive = false
    for (const { revision, changes } of batches) {
      const batch = { revision, changes }
      if (this.#isLive && !this.#hasRoom(batch)) {
        this.fail(new KeyValueWatchSlowError(revision))
        return
      }
      this.#keep(batch)
    }
    if (this.#next !== undefined && next > this.#next) {
      this.#next = next
      this.#progress = next - 1n
      this.#wakeReader?.()
    }
  }

  #hasRoom(batch: WatchBatch): boolean {
    if (this.#unread.length >= WATCH_UNREAD_MAX) return false
    return this.#unreadBytes + bytesOf(batch) <= WATCH_UNREAD_BYTES_MAX || this.#unread.length === 0
  }

  #keep(batch: WatchBatch): void {
    this.#unread.push(batch)
    this.#unreadBytes += bytesOf(batch)
    this.#wakeReader?.()
  }
}

function bytesOf({ changes }: WatchBatch): number {
  let bytes = 0
  for (const { key, current } of changes) bytes += 2 * key.length + (current?.value.length ?? 0)
  return bytes
}
