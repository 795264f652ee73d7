/** Tracks the pending calls of `approve`. */
import type { ConsensusDeps, Proposal } from './consensus-types.ts'
import type { Hash } from './wire.ts'

export class ApproveCalls {
  readonly #approve: ConsensusDeps['approve']
  readonly #open = new Map<Hash, AbortController>()

  constructor(approve: ConsensusDeps['approve']) {
    this.#approve = approve
  }

  /** Calls `approve`. It never rejects, and does not call `answer` after `cancel`. */
  async ask(proposal: Proposal, answer: (isApproved: boolean) => void): Promise<void> {
    const { id } = proposal
    const asking = new AbortController()
    this.#open.set(id, asking)
    // A signal is created when first read, which costs more than most answers.
    const options = {
      get signal(): AbortSignal {
        return asking.signal
      },
    }
    let isApproved: boolean
    try {
      isApproved = (await this.#approve?.(proposal, options)) === true
    } catch {
      isApproved = false
    }
    if (this.#open.get(id) !== asking) return
    this.#open.delete(id)
    answer(isApproved)
  }

  cancel(id: Hash): void {
    this.#open.get(id)?.abort()
    this.#open.delete(id)
  }

  cancelAll(): void {
    for (const id of this.#open.keys()) this.cancel(id)
  }
}
