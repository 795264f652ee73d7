/** Decides from the stalls of a machine's processes whether the machine itself is sick. */
import type { Stall } from '@mycelium/component/core'
import type { MonotonicMs } from '@mycelium/interface'

/** The stalls of this last period count. */
const PERIOD_MS = 180_000
/** A machine stalls repeatedly from this many stalls on, if they took this long in all. */
const REPEATED = { count: 5, ms: 10_000 } as const

const SHORTAGES = ['cpu', 'memory', 'disk'] as const
export type Shortage = (typeof SHORTAGES)[number]

/** A time in which at least one process was stalled. */
interface Span {
  readonly cause: Stall['cause']
  readonly from: MonotonicMs
  readonly to: MonotonicMs
}

export class StallHistory {
  #spans: readonly Span[] = []

  /** Records a stall that has just ended. Returns false if another process has reported it too. */
  add({ cause, ms }: Pick<Stall, 'cause' | 'ms'>, now: MonotonicMs): boolean {
    // Only the part that no earlier report covers counts, and a small rest is no stall of its own.
    const from = Math.max(now - ms, this.#spans.at(-1)?.to ?? -Infinity)
    if (now - from < ms / 2) return false
    this.#spans = [...this.#recent(now), { cause, from, to: now }]
    return true
  }

  /** Returns what the machine lacks most, if that has stalled its processes repeatedly. */
  shortage(now: MonotonicMs): Shortage | undefined {
    const recent = this.#recent(now)
    const [most, ...others] = SHORTAGES.map((cause) => {
      const spans = recent.filter((span) => span.cause === cause)
      return { cause, count: spans.length, ms: sum(spans.map(({ from, to }) => to - from)) }
    }).sort((one, other) => other.ms - one.ms)
    const total = (field: 'count' | 'ms'): number =>
      (most?.[field] ?? 0) + sum(others.map((one) => one[field]))
    return total('count') >= REPEATED.count && total('ms') >= REPEATED.ms ? most?.cause : undefined
  }

  #recent(now: MonotonicMs): readonly Span[] {
    return this.#spans.filter(({ to }) => to > now - PERIOD_MS)
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)
