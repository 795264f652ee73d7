import { type Methods, streaming } from '@mycelium/grpc'
import type { Clock } from '@mycelium/interface'
import { PROGRESS_EVERY_MS, WATCHES_MAX } from './constants.ts'
import { WatchRequest, WatchResponse } from './messages.ts'
import { refusal } from './refusals.ts'
import type { Store } from './store.ts'
import { type WatchCall, WatchStream } from './watch-stream.ts'

/** Returns the methods of etcd's Watch service. */
export function watchService(store: Store, clock: Clock): Methods {
  const watches = new Watches(store, clock)
  return {
    '/etcdserverpb.Watch/Watch': streaming(WatchRequest, WatchResponse, (call) =>
      watches.serve(call),
    ),
  }
}

/** All watch streams of one server. While there are none, it has no listener and no timer. */
class Watches {
  readonly #store: Store
  readonly #clock: Clock
  /** Each stream, with the callback for when there is no leader. */
  readonly #streams = new Map<WatchStream, () => void>()
  #unlisten = (): void => {}
  #cancelTimer = (): void => {}
  #isFlushDue = false
  #flushedRevision = 0

  constructor(store: Store, clock: Clock) {
    this.#store = store
    this.#clock = clock
  }

  /** Serves a stream. It continues after the last request, until the client disconnects. */
  async serve(call: WatchCall): Promise<void> {
    await this.#store.catchUp({ isStale: true })
    if (call.signal.aborted) return
    const stream = new WatchStream(this.#store, call)
    const over = Promise.withResolvers<void>()
    call.signal.addEventListener('abort', () => over.resolve())
    if (this.#streams.size === 0) this.#begin()
    this.#streams.set(stream, () => {
      if (call.headers['hasleader'] === 'true') over.reject(refusal('no-leader'))
    })
    this.#read(call, stream).catch(over.reject)
    try {
      await over.promise
    } finally {
      this.#streams.delete(stream)
      if (this.#streams.size === 0) this.#end()
    }
  }

  async #read(call: WatchCall, stream: WatchStream): Promise<void> {
    for await (const request of call.requests) {
      let count = 0
      for (const one of this.#streams.keys()) count += one.count
      stream.take(request, count < WATCHES_MAX)
      this.#flushSoon()
    }
  }

  #begin(): void {
    this.#unlisten = this.#store.space.listen({
      changed: () => this.#flushSoon(),
      // Flush before a compaction, so that an up-to-date client loses no events of the same tick.
      forgets: (revision) => {
        if (revision > this.#flushedRevision) this.#flush()
      },
    })
    this.#tickLater()
  }

  #end(): void {
    this.#unlisten()
    this.#cancelTimer()
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    queueMicrotask(() => {
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #flush(): void {
    this.#flushedRevision = this.#store.space.view.revision
    for (const stream of this.#streams.keys()) stream.flush()
  }

  #tickLater(): void {
    this.#cancelTimer = this.#clock.schedule(this.#clock.now() + PROGRESS_EVERY_MS, () => {
      this.#tickLater()
      for (const stream of this.#streams.keys()) stream.noteProgress()
      this.#store.catchUp().catch(() => {
        for (const leaderless of this.#streams.values()) leaderless()
      })
    })
  }
}
