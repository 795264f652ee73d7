import type { MonotonicMs } from '@mycelium/interface'
import { WITNESS_SILENT_MS } from '../../constants.ts'
import type { Trouble } from './pair-standing.ts'

/** Between two reads of a working witness. Its loss must be reported within 30 s. */
export const POLL_INTERVAL_MS = 20_000
/**
 * The interval between write probes. Only a write shows that a witness is full, but more frequent
 * ones would keep a NAS's disks awake.
 */
const PROBE_EVERY_MS = 3_600_000
/** The initial backoff before a witness is retried. It doubles up to the maximum. */
const WITNESS_PAUSE_MS_MIN = 100
const WITNESS_PAUSE_MS_MAX = 2_000

/** One access to the witness. `poll` reads, `probe` also writes, and `create` creates a record. */
export type Access = { readonly at: MonotonicMs } & (
  | { readonly type: 'poll' | 'probe' }
  | { readonly type: 'create'; readonly number: number }
)

/** Schedules the accesses to a witness voter's records, and tracks the witness's health. */
export class WitnessPoller {
  /** The latest access. Only its result counts, because a creation does not wait for a read. */
  #current: Access | undefined
  #trouble: Trouble | undefined = { why: 'forming' }
  #troubleAt: MonotonicMs
  #endedAt: MonotonicMs = -Infinity
  #writtenAt: MonotonicMs = -Infinity
  #pauseMs = 0
  #triedNumber = 0
  #asked: 'poll' | 'probe' | undefined

  constructor(now: MonotonicMs) {
    this.#troubleAt = now
  }

  /** True if no access is running or requested. */
  get isAtRest(): boolean {
    return this.#current === undefined && this.#asked === undefined
  }

  /** True if the last access failed, or none has finished yet. */
  get hasFailed(): boolean {
    return this.#trouble !== undefined
  }

  trouble(now: MonotonicMs): Trouble | undefined {
    const isSilent = this.#current !== undefined && now - this.#current.at >= WITNESS_SILENT_MS
    return this.#trouble ?? (isSilent ? { why: 'place-away' } : undefined)
  }

  /** Returns how long the witness has been failing. */
  troubleMs(now: MonotonicMs): number {
    return this.#trouble === undefined ? 0 : Math.floor(now - this.#troubleAt)
  }

  ask(type: 'poll' | 'probe'): void {
    if (this.#asked !== 'probe') this.#asked = type
  }

  /**
   * Returns the access to start now, if any.
   *
   * @param needs - `wanted` is the number of a record to create; `isWaiting` means waiting for the
   * vote to be freed
   */
  next(
    { wanted, isWaiting }: { readonly wanted: number | undefined; readonly isWaiting: boolean },
    now: MonotonicMs,
  ): Access | undefined {
    const isNew = wanted !== undefined && wanted !== this.#triedNumber
    const isEager = wanted !== undefined || isWaiting || this.#trouble !== undefined
    if (isNew || !isEager) this.#pauseMs = 0
    const dueAt = this.#endedAt + (isEager ? this.#pauseMs : POLL_INTERVAL_MS)
    const isDue = this.#current === undefined && (now >= dueAt || this.#asked !== undefined)
    if (!isNew && !isDue) return undefined
    const isProbe =
      this.#asked === 'probe' ||
      this.#trouble !== undefined ||
      now - this.#writtenAt >= PROBE_EVERY_MS
    this.#asked = undefined
    this.#triedNumber = wanted ?? this.#triedNumber
    this.#current =
      wanted === undefined
        ? { type: isProbe ? 'probe' : 'poll', at: now }
        : { type: 'create', number: wanted, at: now }
    return this.#current
  }

  ended(access: Access, trouble: Trouble | undefined, now: MonotonicMs): void {
    if (access !== this.#current) return
    if (this.#trouble === undefined) this.#troubleAt = now
    if (access.type !== 'poll') this.#writtenAt = now
    this.#current = undefined
    // After a recovery, repeat at once: only an access to a working witness measures its latency.
    this.#endedAt = this.hasFailed && trouble === undefined ? -Infinity : now
    this.#trouble = trouble
    this.#pauseMs = Math.min(
      Math.max(2 * this.#pauseMs, WITNESS_PAUSE_MS_MIN),
      WITNESS_PAUSE_MS_MAX,
    )
  }
}
