import type { AuditEntry, AuditSink } from '@mycelium/identity'
import type { Clock, Defaulted } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'

/** How many refusals of one caller are written in a burst. One more is allowed in each interval. */
export const REFUSALS_BURST = 20
/** The same for the entries of what a caller was allowed to do. */
export const CHANGES_BURST = 1_000
/** The time between sums. A caller that is always refused adds less than 1 MB a day to the log. */
export const REFUSALS_INTERVAL_MS = 60_000
/** How many callers are told apart. All further ones count as one, named {@link OTHERS}. */
export const REFUSED_CALLERS_MAX = 256

const OTHERS = '(others)'

export interface RefusalAuditDeps {
  readonly audit: AuditSink
  readonly clock: Clock
}

/** The entries that are not written yet, and the last of them. */
interface Sum {
  readonly count: number
  readonly last: AuditEntry
}

interface Tally {
  /** How much of the burst is used. */
  used: number
  readonly sums: Map<string, Sum>
}

/** A kind of entry, of which each caller has a budget. */
interface Budget {
  readonly burst: number
  readonly tallies: Map<string, Tally>
  /** Entries with the same key share a sum. */
  readonly keyOf: (entry: AuditEntry) => string
  readonly entryOf: (caller: string, sum: Sum) => AuditEntry
}

/**
 * Writes to the audit log, so that no caller can flood it. Refusals beyond a caller's burst become
 * one entry `refusals:summed` in each interval, with their count and the last one's cause.
 */
export class RefusalAudit implements Disposable {
  readonly #deps: RefusalAuditDeps
  readonly #refusals: Budget = {
    ...{ burst: REFUSALS_BURST, tallies: new Map(), keyOf: () => '' },
    entryOf: (caller, { count, last }) => {
      return { ...last, event: 'refusals:summed', detail: { caller, count, last: last.event } }
    },
  }
  /** Each event has its own sum, so that a flood of one command hides no other. */
  readonly #changes: Budget = {
    ...{ burst: CHANGES_BURST, tallies: new Map(), keyOf: ({ event }) => event },
    entryOf: (_, { count, last }) => {
      return { ...last, reason: `the last of ${count}${last.reason ? `; ${last.reason}` : ''}` }
    },
  }
  #cancel: (() => void) | undefined
  #isDisposed = false

  /**
   * The sink for all other entries. The `caller` in its detail, or else the SSH key, is charged.
   * Beyond the burst, only the last of each event in an interval is written, with their number.
   */
  readonly allowed: AuditSink = {
    append: (entry) => {
      const caller = entry.detail?.['caller'] ?? entry.detail?.['fingerprint']
      if (caller === undefined) this.#deps.audit.append(entry)
      else this.#charge(this.#changes, String(caller), entry)
    },
  }

  constructor(deps: Defaulted<RefusalAuditDeps>) {
    this.#deps = withClock(deps)
  }

  /** @param caller - the name of a person or a key, or the id of a node */
  append(caller: string, entry: AuditEntry): void {
    this.#charge(this.#refusals, caller, entry)
  }

  /** Writes the pending sums, so call it before the log closes. Later entries are not summed. */
  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#cancel?.()
    this.#writeSums()
  }

  #charge({ burst, tallies, keyOf }: Budget, caller: string, entry: AuditEntry): void {
    if (this.#isDisposed) return this.#deps.audit.append(entry)
    const name = tallies.has(caller) || tallies.size < REFUSED_CALLERS_MAX ? caller : OTHERS
    const tally = tallies.getOrInsertComputed(name, () => ({ used: 0, sums: new Map() }))
    this.#schedule()
    if (tally.used < burst) {
      tally.used++
      return this.#deps.audit.append(entry)
    }
    const key = keyOf(entry)
    tally.sums.set(key, { count: (tally.sums.get(key)?.count ?? 0) + 1, last: entry })
  }

  #schedule(): void {
    const { clock } = this.#deps
    this.#cancel ??= clock.schedule(clock.now() + REFUSALS_INTERVAL_MS, () => {
      this.#cancel = undefined
      this.#writeSums()
      for (const { tallies } of [this.#refusals, this.#changes]) {
        for (const [name, tally] of tallies) if (--tally.used === 0) tallies.delete(name)
        if (tallies.size > 0) this.#schedule()
      }
    })
  }

  #writeSums(): void {
    for (const { tallies, entryOf } of [this.#refusals, this.#changes]) {
      for (const [caller, { sums }] of tallies) {
        for (const sum of sums.values()) this.#deps.audit.append(entryOf(caller, sum))
        sums.clear()
      }
    }
  }
}
