import type { Revision } from '../base.ts'
import { WATCH_UNREAD_MAX } from '../constants.ts'
import { KeyValueCompactedError, KeyValueWatchSlowError } from '../errors.ts'
import type { KeyRange, WatchBatch } from '../key-value-state.ts'
import type { MemoryKeyValueLink } from './key-value-memory-link.ts'
import type { KeyValueModel } from './key-value-model.ts'

/** One watch. It reads new revisions from the model and buffers them for the reader. */
export class MemoryWatch {
  readonly #link: MemoryKeyValueLink
  readonly #model: KeyValueModel
  readonly #range: KeyRange
  readonly #unread: WatchBatch[] = []
  /** The next revision to read. If undefined, the watch starts at the next `feed`. */
  #next: Revision | undefined
  /** True once the watch has caught up. From then on the reader must keep pace. */
  #isLive = false
  #end: { readonly error?: Error } | undefined
  #wake: (() => void) | undefined

  constructor(
    link: MemoryKeyValueLink,
    model: KeyValueModel,
    { range, from }: { readonly range: KeyRange; readonly from: Revision | undefined },
  ) {
    this.#link = link
    this.#model = model
    this.#range = range
    this.#next = from
  }

  /** Returns the next batch, or undefined after the end. Calls must not overlap. */
  async read(signal: AbortSignal | undefined): Promise<WatchBatch | undefined> {
    for (;;) {
      signal?.throwIfAborted()
      this.feed()
      const batch = this.#unread.shift()
      if (batch !== undefined) return batch
      if (this.#end?.error !== undefined) throw this.#end.error
      if (this.#end !== undefined) return undefined
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#wake = resolve
      signal?.addEventListener('abort', this.#wake)
      await promise
      signal?.removeEventListener('abort', this.#wake)
    }
  }

  /** Buffers new revisions, as far as there is space. */
  feed(): void {
    if (!this.#link.isConnected || this.#end !== undefined) return
    const { revision: newest, compactRevision } = this.#model
    if (this.#next === undefined) {
      this.#next = newest + 1n
      this.#keep({ revision: newest, changes: [] })
    }
    for (; this.#next <= newest; this.#next++) {
      if (this.#next < compactRevision) {
        this.end(new KeyValueCompactedError(this.#next, compactRevision))
        return
      }
      const changes = this.#model.changes(this.#range, this.#next)
      if (changes.length > 0 && this.#changesCount() >= WATCH_UNREAD_MAX) {
        if (this.#isLive) this.end(new KeyValueWatchSlowError(this.#next))
        return
      }
      this.#keep({ revision: this.#next, changes })
    }
    this.#isLive = true
  }

  /** Marks the watch as disconnected, so changes until the next `feed` count as history. */
  cutOff(): void {
    this.#isLive = false
  }

  /** Ends the watch. The reader gets the buffered batches and then the error, if any. */
  end(error?: Error): void {
    this.#end ??= error === undefined ? {} : { error }
    this.#wake?.()
  }

  #changesCount(): number {
    return this.#unread.filter(({ changes }) => changes.length > 0).length
  }

  #keep(batch: WatchBatch): void {
    // An unread progress notification is superseded by the next batch.
    if (this.#unread.at(-1)?.changes.length === 0) this.#unread.pop()
    this.#unread.push(batch)
    this.#wake?.()
  }
}
