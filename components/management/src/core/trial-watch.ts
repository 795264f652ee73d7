/** Judges the try of a component on one node, from that node's reports. */
import { toDo } from '@mycelium/interface/errors'

/** How long a node may give no answer, or know nothing of the try. */
export const SILENCE_MS_MAX = 30_000
/** How long a node may take to fetch and start a component. */
export const LOAD_MS_MAX = 600_000
/** How long the checks of a component that has started may fail before they first pass. */
export const CHECKS_MS_MAX = 30_000

export interface TrialReport {
  readonly state: 'none' | 'loading' | 'running' | 'failed'
  /** Why it has failed, or which check of a running component fails. */
  readonly message?: string | undefined
}

export type TrialOutcome = 'waiting' | 'passed' | { readonly failure: string }

export class TrialWatch {
  /** False once the node has reported the try, so that a restarted daemon does not begin again. */
  mayBegin = true
  readonly #begunAt: number
  readonly #holdMs: number
  #heardAt: number
  #startedAt: number | undefined
  #healthyAt: number | undefined

  constructor(now: number, holdMs: number) {
    this.#begunAt = this.#heardAt = now
    this.#holdMs = holdMs
  }

  /** @param report - `undefined` if the node gave no answer */
  observe(report: TrialReport | undefined, now: number): TrialOutcome {
    const failsAfter = (endMs: number, failure: string): TrialOutcome =>
      now >= endMs ? { failure } : 'waiting'
    if (report === undefined || (report.state === 'none' && this.mayBegin)) {
      const why = this.mayBegin
        ? toDo('nothing answers', 'upgrade that node if it runs an earlier release')
        : toDo('the daemon has stopped answering', 'read its log')
      return failsAfter(this.#heardAt + SILENCE_MS_MAX, why)
    }
    this.mayBegin = false
    this.#heardAt = now
    switch (report.state) {
      case 'none':
        return { failure: 'the daemon has restarted, or another command has ended the try' }
      case 'failed':
        return { failure: `it fails: ${report.message}` }
      case 'loading':
        return failsAfter(this.#begunAt + LOAD_MS_MAX, 'it is still loading after 10 minutes')
      case 'running':
        this.#startedAt ??= now
        if (report.message !== undefined) {
          const endMs = this.#healthyAt ?? this.#startedAt + CHECKS_MS_MAX
          return failsAfter(endMs, `a check fails: ${report.message}`)
        }
        this.#healthyAt ??= now
        return now >= this.#healthyAt + this.#holdMs ? 'passed' : 'waiting'
    }
  }
}
