/** Decides when a receiver gets the weekly message about projects that can be updated. */
import type { UnixMs } from '@mycelium/interface'
import type { VerdictFinding } from './facts.ts'

const WEEK_MS = 7 * 86_400_000
/** The projects are checked one after another, so it waits this many times the delay of alerts. */
const GATHERING_DELAYS = 60

export class Reminder {
  readonly #gatheringMs: number
  #findings: readonly VerdictFinding[] = []
  /** Since when there has been something to say, by a monotonic clock. */
  #since: number | undefined
  #isRipe = false

  constructor(delayMs: number) {
    this.#gatheringMs = GATHERING_DELAYS * delayMs
  }

  observe(findings: readonly VerdictFinding[], now: number): void {
    this.#findings = findings.filter(({ key }) => key.startsWith('update-available/'))
    this.#since = this.#findings.length > 0 ? (this.#since ?? now) : undefined
    this.#isRipe = now - (this.#since ?? now) >= this.#gatheringMs
  }

  /** Returns what to tell a receiver that was last reminded at this time. It may be nothing. */
  dueFor(remindedAt: UnixMs | undefined, now: UnixMs): readonly VerdictFinding[] {
    // A time far ahead came from a wrong clock.
    const isDue = remindedAt === undefined || Math.abs(now - remindedAt) >= WEEK_MS
    return isDue && this.#isRipe ? this.#findings : []
  }
}
