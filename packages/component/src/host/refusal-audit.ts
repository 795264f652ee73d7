import type { AuditEntry, AuditSink } from '@mycelium/identity'
import type { Clock, Defaulted } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'

/** How many refusals of one caller are written in a burst. One more is allowed in each interval. */
export const REFUSALS_BURST = 20
/** The time between sums. A caller that never stops adds less than 1 MB a day to the log. */
export const REFUSALS_INTERVAL_MS = 60_000
/** How many callers are told apart. All further ones count as one, named {@link OTHERS}. */
export const REFUSED_CALLERS_MAX = 256

const OTHERS = '(others)'

export interface RefusalAuditDeps {
  readonly audit: AuditSink
  readonly clock: Clock
}

interface Tally {
  /** How much of the burst is used. */
  used: number
  /** The refusals that are not written yet, and the last of them. */
  sum?: { readonly count: number; readonly last: AuditEntry } | undefined
}

/**
 * Writes refusals to the audit log, so that no caller can flood it. Those beyond a caller's burst
 * become one entry `refusals:summed` in each interval, with their count and the last one's cause.
 */
export class RefusalAudit implements Disposable {
  readonly #deps: RefusalAuditDeps
  readonly #tallies = new Map<string, Tally>()
  #cancel: (() => void) | undefined
  #isDisposed = false

  constructor(deps: Defaulted<RefusalAuditDeps>) {
    this.#deps = withClock(deps)
  }

  /** @param caller - the name of a person or a key, or the id of a node */
  append(caller: string, entry: AuditEntry): void {
    if (this.#isDisposed) return this.#deps.audit.append(entry)
    const hasRoom = this.#tallies.has(caller) || this.#tallies.size < REFUSED_CALLERS_MAX
    const name = hasRoom ? caller : OTHERS
    const tally = this.#tallies.getOrInsertComputed(name, () => ({ used: 0 }))
    this.#schedule()
    if (tally.used < REFUSALS_BURST) {
      tally.used++
      this.#deps.audit.append(entry)
    } else tally.sum = { count: (tally.sum?.count ?? 0) + 1, last: entry }
  }

  /** Writes the pending sums, so call it before the log closes. Later refusals are not summed. */
  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#cancel?.()
    this.#writeSums()
  }

  #schedule(): void {
    const { clock } = this.#deps
    this.#cancel ??= clock.schedule(clock.now() + REFUSALS_INTERVAL_MS, () => {
      this.#cancel = undefined
      this.#writeSums()
      for (const [name, tally] of this.#tallies) if (--tally.used === 0) this.#tallies.delete(name)
      if (this.#tallies.size > 0) this.#schedule()
    })
  }

  #writeSums(): void {
    for (const [caller, tally] of this.#tallies) {
      if (tally.sum === undefined) continue
      const { count, last } = tally.sum
      tally.sum = undefined
      const detail = { caller, count, last: last.event }
      this.#deps.audit.append({ ...last, event: 'refusals:summed', detail })
    }
  }
}
