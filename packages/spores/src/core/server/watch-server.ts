/** Answers the long polls of watches from a replica's applied state. No I/O. */
import type { KeyRange, MonotonicMs, Revision } from '@mycelium/interface'
import { POLL_WAIT_MS_MAX } from '../../constants.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../protocol/model.ts'
import { failed, NOT_LEADER } from '../protocol/outcomes.ts'
import { Pollers } from './pollers.ts'
import type { ServedState } from './server-ports.ts'

export class WatchServer {
  readonly #state: ServedState
  readonly #answer: (key: number, answer: PrimaryAnswer) => void
  readonly #pollers: Pollers
  #revision: Revision
  #isBehind = false

  /** @param answer - delivers the answer to a poll that has waited */
  constructor(state: ServedState, answer: (key: number, answer: PrimaryAnswer) => void) {
    this.#state = state
    this.#answer = answer
    this.#pollers = new Pollers((range, key) => state.includes(range, key))
    this.#revision = state.revision
  }

  /** Returns the answer to a poll, or `undefined` if the poll waits under `key`. */
  poll(
    { key, mayWait }: { readonly key: number; readonly mayWait: boolean },
    { range, from, waitMs }: Extract<PrimaryRequest, { type: 'poll' }>,
    now: MonotonicMs,
  ): PrimaryAnswer | undefined {
    if (this.#isBehind) return NOT_LEADER
    const found = this.#changes(range, from)
    const isNews = found.type !== 'changes' || found.batches.length > 0
    const until = now + Math.min(waitMs, POLL_WAIT_MS_MAX)
    if (isNews || !mayWait || until <= now) return found
    return this.#pollers.add(key, { range, from, until }) ? undefined : failed({ code: 'busy' })
  }

  cancel(key: number): void {
    this.#pollers.remove(key)
  }

  /** Handles the revisions that were applied since the last call. */
  applied(): void {
    const { revision, compactRevision } = this.#state
    let first = this.#revision + 1n
    if (first < compactRevision) {
      // These revisions are compacted or never existed, since a restored state skips revisions.
      this.#pollers.changedAll(first)
      first = compactRevision
    }
    for (let at = first; at <= revision; at++) {
      this.#pollers.changed(this.#state.changedKeys(at), at)
    }
    this.#revision = revision
  }

  /** Handles the replacement of the state by a snapshot. */
  restored(): void {
    this.#pollers.changedAll(this.#revision + 1n)
    this.#revision = this.#state.revision
  }

  /** Refuses polls as a node without a replica does, because a client would retry a busy one. */
  setBehind(isBehind: boolean): void {
    this.#isBehind = isBehind
    if (!isBehind) return
    for (const { key } of this.#pollers.takeLate(Infinity)) this.#answer(key, NOT_LEADER)
  }

  /** Answers the polls whose range has changed. */
  flush(): void {
    for (const { key, range, from } of this.#pollers.takeDue())
      this.#answer(key, this.#changes(range, from))
  }

  /**
   * Works like {@link flush}, and also answers the polls that have timed out. It answers those in
   * the older half of a full history too, so that their watches can resume at another replica.
   */
  tick(now: MonotonicMs): void {
    this.flush()
    // No revision so far has touched the range of a poll that still waits, so none is searched.
    const next = this.#revision + 1n
    const { compactRevision } = this.#state
    const middle = compactRevision === 0n ? 0n : (compactRevision + this.#revision) / 2n
    for (const { key, range, from } of this.#pollers.takeLate(now, middle)) {
      this.#answer(key, this.#changes(range, from < next ? next : from))
    }
  }

  #changes(range: KeyRange, from: Revision): PrimaryAnswer {
    const { revision, compactRevision } = this.#state
    if (from < compactRevision) return failed({ code: 'compacted', compactRevision })
    if (from > revision) return { type: 'changes', batches: [], next: from }
    return { type: 'changes', ...this.#state.changesFrom(range, from) }
  }
}
