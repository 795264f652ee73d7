/**
 * The watches of one gRPC stream. Nothing is buffered for a slow client: the history is its queue.
 */
import type { StreamingCall } from '@mycelium/grpc'
import { isInSpaceRange, type SpaceItem, type SpaceRange, type SpaceView } from '@mycelium/spores'
import { WATCH_RESPONSE_BYTES } from './constants.ts'
import { keyValueOf } from './kv-responses.ts'
import { rangeOf } from './kv-steps.ts'
import type { WatchCreate, WatchEvent, WatchRequest, WatchResponse } from './messages.ts'
import type { Store } from './store.ts'

export type WatchCall = StreamingCall<WatchRequest, WatchResponse>

/** The watch id of a response that is not about a single watch. */
const NO_WATCH = -1n
/** The estimated size of an event, excluding its key and value. */
const EVENT_HEADER_BYTES = 64

interface Watch {
  readonly id: bigint
  readonly range: SpaceRange
  readonly request: WatchCreate
  /** The first revision that has not been scanned. */
  next: number
  /** True if it has had events since the last progress notification was due. */
  hadEvents: boolean
}

export class WatchStream {
  readonly #store: Store
  readonly #call: WatchCall
  /** For fairness, the watch that was being served when the client fell behind moves to the end. */
  readonly #watches = new Map<bigint, Watch>()
  #nextId = 0n
  #isProgressWanted = false
  #isWaiting = false

  constructor(store: Store, call: WatchCall) {
    this.#store = store
    this.#call = call
  }

  get count(): number {
    return this.#watches.size
  }

  /**
   * Handles a request.
   * @param hasRoom - whether another watch may be created
   */
  take(request: WatchRequest, hasRoom: boolean): void {
    const { create_request: create, cancel_request: cancel, progress_request: progress } = request
    if (create) this.#create(create, hasRoom)
    if (cancel && this.#watches.delete(cancel.watch_id)) {
      this.#call.send({ header: this.#store.header(), watch_id: cancel.watch_id, canceled: true })
    }
    if (progress) this.#isProgressWanted = true
  }

  #create(request: WatchCreate, hasRoom: boolean): void {
    const header = this.#store.header()
    const refuse = (cancel_reason: string): void =>
      this.#call.send({ header, watch_id: NO_WATCH, created: true, canceled: true, cancel_reason })
    const range = rangeOf({ key: request.key || '\0', range_end: request.range_end })
    if (range.end && range.key >= range.end) return refuse('mvcc: watcher range is empty')
    if (request.watch_id !== 0n && this.#watches.has(request.watch_id)) {
      return refuse('mvcc: duplicate watch ID provided on the WatchStream')
    }
    if (!hasRoom) return refuse('this server has reached its limit of watches')
    while (this.#watches.has(this.#nextId)) this.#nextId++
    const id = request.watch_id === 0n ? this.#nextId++ : request.watch_id
    const { start_revision: start } = request
    const next = start > 0 ? start : this.#store.space.view.revision + 1
    this.#watches.set(id, { id, range, request, next, hadEvents: false })
    this.#call.send({ header, watch_id: id, created: true })
  }

  /** Sends new events, as far as the client accepts them. */
  flush(): void {
    if (this.#isWaiting) return
    const { view } = this.#store.space
    let isLevel = true
    for (const watch of this.#watches.values()) {
      while (watch.next <= view.revision && !this.#call.isFull) this.#advance(watch, view)
      if (this.#call.isFull) return this.#wait(watch)
      // Report progress only if all watches are current, or a client would resume from too early.
      isLevel &&= watch.next === view.revision + 1 || !this.#watches.has(watch.id)
    }
    if (!this.#isProgressWanted || !isLevel) return
    this.#isProgressWanted = false
    this.#call.send({ header: this.#store.header(), watch_id: NO_WATCH })
  }

  #wait(last: Watch): void {
    if (this.#watches.delete(last.id)) this.#watches.set(last.id, last)
    this.#isWaiting = true
    void this.#call.drained().then(() => {
      this.#isWaiting = false
      if (!this.#call.signal.aborted) this.flush()
    })
  }

  #advance(watch: Watch, view: SpaceView): void {
    const { id: watch_id, range, request } = watch
    const { compactRevision: compact_revision, revision } = view
    if (watch.next < compact_revision) {
      this.#watches.delete(watch_id)
      watch.next = Infinity
      const header = this.#store.header(0)
      return this.#call.send({ header, watch_id, canceled: true, compact_revision })
    }
    let events: WatchEvent[] = []
    let bytes = 0
    for (; watch.next <= revision && bytes < WATCH_RESPONSE_BYTES; watch.next++) {
      for (const item of view.changesOf(watch.next)) {
        if (!isInSpaceRange(range, item.key)) continue
        if (request.filters.includes(item.version === 0 ? 'NODELETE' : 'NOPUT')) continue
        if (request.fragment && bytes >= WATCH_RESPONSE_BYTES) {
          const header = this.#store.header(watch.next)
          this.#call.send({ header, watch_id, events, fragment: true })
          events = []
          bytes = 0
        }
        const before = request.prev_kv && item.previous?.version ? item.previous : undefined
        const type = item.version === 0 ? 'DELETE' : 'PUT'
        events.push({ type, kv: keyValueOf(item), prev_kv: before && keyValueOf(before) })
        bytes += bytesOf(item) + (before ? bytesOf(before) : 0)
      }
    }
    if (events.length === 0) return
    watch.hadEvents = true
    // Some clients resume after the revision in the header.
    this.#call.send({ header: this.#store.header(watch.next - 1), watch_id, events })
  }

  /** Sends a progress notification to each idle watch that has requested them. */
  noteProgress(): void {
    const header = this.#store.header()
    for (const watch of this.#watches.values()) {
      const isDue = watch.request.progress_notify && !watch.hadEvents && !this.#call.isFull
      watch.hadEvents = false
      if (isDue && watch.next - 1 === header.revision) {
        this.#call.send({ header, watch_id: watch.id })
      }
    }
  }
}

function bytesOf({ key, value }: SpaceItem): number {
  return EVENT_HEADER_BYTES + key.length + value.length
}
