/** Decides when the delay or the slowdown of a VM has lasted, and what other nodes are told. */

/** What replication has cost in the last 10 seconds, as a host process reports it. */
export interface DelayFigures {
  readonly delayMs: number
  readonly maxDelayMs: number
  /** The share of time, from 0 to 1, in which the guest was held back. */
  readonly slowdown: number
  /** `link`, `standby-disk` or `cpu`. A later release may name others. */
  readonly cause?: string | undefined
  readonly linkBytesPerSecond?: number | undefined
}

/** The figures for other nodes. They are coarse, since each change is written to shared state. */
export interface DelayReport extends Omit<DelayFigures, 'delayMs'> {
  /** It is absent while the delay is within the target. */
  readonly delayMs?: number | undefined
  /** The trouble that has lasted, with the last figures that showed it. */
  readonly lasting?: (DelayFigures & { readonly kind: 'delayed' | 'slowed' }) | undefined
}

interface Rule {
  readonly measure: (figures: DelayFigures) => number
  /** The measure above which the trouble builds up, and the one above which it stays. */
  readonly begins: number
  readonly stays: number
  /** How much longer the measure must have been high than low for it to begin. */
  readonly beginMs: number
  /** How long the measure must be low for it to end. */
  readonly endMs: number
}

/** A wait shows in the figures for 10 s after its end, so a burst of 45 s is no trouble yet. */
const DELAYED: Rule = {
  measure: ({ delayMs, maxDelayMs }) => delayMs / maxDelayMs,
  ...{ begins: 2, stays: 1.5, beginMs: 60_000, endMs: 60_000 },
}
/** A slowdown is how the target is met, so only a very long one is worth a word. */
const SLOWED: Rule = {
  measure: ({ slowdown }) => slowdown,
  ...{ begins: 0.25, stays: 0.1, beginMs: 1_800_000, endMs: 300_000 },
}

/** The least time between two reports that differ only in their figures. */
const REPORT_MS_MIN = 10_000
/** A longer time between two steps says nothing about the guest, since the daemon was stalled. */
const STEP_MS_MAX = 10_000

/** One kind of trouble, with hysteresis in its measure and in time. */
class Lasting {
  readonly #rule: Rule
  /** The trouble begins at 1, and ends at 0. */
  #level = 0
  /** The last figures that showed the trouble, while it lasts. */
  figures: DelayFigures | undefined

  constructor(rule: Rule) {
    this.#rule = rule
  }

  step(figures: DelayFigures | undefined, ms: number): void {
    const { measure, begins, stays, beginMs, endMs } = this.#rule
    const isHigh = figures !== undefined && measure(figures) > (this.figures ? stays : begins)
    const change = (isHigh ? ms : -ms) / (this.figures ? endMs : beginMs)
    this.#level = Math.min(1, Math.max(0, this.#level + change))
    if (this.#level === 0) this.figures = undefined
    else if (isHigh && (this.figures || this.#level === 1)) this.figures = figures
  }
}

/** Follows the figures of one VM on its active host. */
export class DelayWatch {
  #delayed = new Lasting(DELAYED)
  readonly #slowed = new Lasting(SLOWED)
  #maxDelayMs: number | undefined
  #steppedAt: number | undefined
  #report: DelayReport | undefined
  #reportedAt = -Infinity

  /**
   * Returns the report to publish.
   * @param figures - undefined while no standby is in sync
   * @param now - the time of a monotonic clock, in ms
   */
  step(figures: DelayFigures | undefined, now: number): DelayReport | undefined {
    const ms = Math.min(now - (this.#steppedAt ?? now), STEP_MS_MAX)
    this.#steppedAt = now
    const { maxDelayMs = this.#maxDelayMs } = figures ?? {}
    // A delay was judged by its target, so a longer target ends the trouble at once.
    if ((maxDelayMs ?? 0) > (this.#maxDelayMs ?? 0)) this.#delayed = new Lasting(DELAYED)
    this.#maxDelayMs = maxDelayMs
    for (const one of [this.#delayed, this.#slowed]) one.step(figures, ms)
    const report = figures && this.#reportOf(figures)
    const isNews = outlineOf(report) !== outlineOf(this.#report)
    const isDue = now >= this.#reportedAt + REPORT_MS_MIN
    if (isNews || (isDue && JSON.stringify(report) !== JSON.stringify(this.#report))) {
      this.#report = report
      this.#reportedAt = now
    }
    return this.#report
  }

  #reportOf(figures: DelayFigures): DelayReport {
    const { delayMs, cause, ...rest } = coarse(figures)
    const isLate = delayMs > figures.maxDelayMs
    const lasting = this.#delayed.figures ?? this.#slowed.figures
    const kind = this.#delayed.figures ? 'delayed' : 'slowed'
    return {
      ...rest,
      ...(isLate && { delayMs }),
      ...((isLate || rest.slowdown > 0) && { cause }),
      ...(lasting && { lasting: { ...coarse(lasting), kind } }),
    }
  }
}

/** Returns the parts of a report whose change is published at once. */
function outlineOf(report: DelayReport | undefined): string {
  return `${report?.maxDelayMs} ${report?.lasting?.kind}`
}

function coarse(figures: DelayFigures): DelayFigures {
  const { delayMs, maxDelayMs, slowdown, cause, linkBytesPerSecond } = figures
  const rounded = (value: number): number => Number(value.toPrecision(2))
  return {
    ...{ delayMs: rounded(delayMs), maxDelayMs, slowdown: Math.round(10 * slowdown) / 10, cause },
    linkBytesPerSecond: linkBytesPerSecond && rounded(linkBytesPerSecond),
  }
}
