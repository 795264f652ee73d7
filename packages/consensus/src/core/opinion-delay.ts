/**
 * Delays a member's opinions under load, so that the changes of all proposers share one signature
 * and one height (ADR 0104). A change that finds the log idle is not delayed.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Leaf } from './batch.ts'
import type { Context } from './effects.ts'

/** The longest delay as a share of `viewMs`: 50 ms by default, which covers a height on a LAN. */
const VIEW_SHARE = 1 / 20

export class OpinionDelay {
  /** When the delayed opinions are sent at the latest. */
  deadline: MonotonicMs | undefined
  readonly #context: Context
  /** The proposers that had several changes in the last height, and have not proposed since. */
  readonly #expected = new Set<NodeId>()
  #expectedUntil: MonotonicMs = 0

  constructor(context: Context) {
    this.#context = context
  }

  /** Expects more changes from each proposer that has several among these entries. */
  expectAfter(decided: readonly Leaf[]): void {
    const seen = new Set<NodeId>()
    this.#expected.clear()
    this.#expectedUntil = this.#latest
    for (const { entry } of decided) {
      if (entry.type !== 'change') continue
      if (seen.has(entry.proposer)) this.#expected.add(entry.proposer)
      seen.add(entry.proposer)
    }
  }

  /** Records that this member has an opinion on a change of `proposer`. */
  arrived(proposer: NodeId): void {
    this.#expected.delete(proposer)
  }

  /** Returns whether to keep the unsent opinions for a later turn. It starts the delay. */
  holds(isDeciding: boolean): boolean {
    const { monotonicMs } = this.#context.now
    const isExpecting = this.#expected.size > 0 && monotonicMs < this.#expectedUntil
    this.deadline ??= this.#latest
    return (isDeciding || isExpecting) && monotonicMs < this.deadline
  }

  /** Ends the delay, because no opinion is left to send. */
  end(): void {
    this.deadline = undefined
  }

  get #latest(): MonotonicMs {
    const { now, viewMs } = this.#context
    return now.monotonicMs + Math.floor(viewMs * VIEW_SHARE)
  }
}
