/** The calls of `approve` that are under way. */
import type { ConsensusDeps, Proposal } from './consensus-types.ts'
import type { Hash } from './wire.ts'

export class Opinions {
  readonly #approve: ConsensusDeps['approve']
  readonly #open = new Map<Hash, AbortController>()

  constructor(approve: ConsensusDeps['approve']) {
    this.#approve = approve
  }

  /** Never rejects. `answer` is not called after `cancel`. */
  async ask(proposal: Proposal, answer: (isApproved: boolean) => void): Promise<void> {
    const { id } = proposal
    const asking = new AbortController()
    this.#open.set(id, asking)
    // A signal is made when it is first read, which costs more than most answers.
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
