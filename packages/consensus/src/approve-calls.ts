/** Tracks the pending calls of `approve`. */
import { checkType } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import type { ConsensusDeps, Proposal } from './consensus-types.ts'
import type { Hash } from './wire.ts'

export class ApproveCalls {
  readonly #approve: ConsensusDeps['approve']
  readonly #open = new Map<Hash, AbortController>()

  constructor(approve: ConsensusDeps['approve']) {
    this.#approve = approve
  }

  /**
   * Calls `approve`, and passes its verdict or its error to `answer`. It never rejects, and does
   * not call `answer` after `cancel`.
   */
  async ask(proposal: Proposal, answer: (verdict: boolean | Error) => void): Promise<void> {
    const { id } = proposal
    const asking = new AbortController()
    this.#open.set(id, asking)
    // A signal is created when first read, which costs more than most answers.
    const options = {
      get signal(): AbortSignal {
        return asking.signal
      },
    }
    let verdict: boolean | Error
    try {
      verdict = (await this.#approve?.(proposal, options)) || false
      checkType('the result of approve', verdict, 'boolean')
    } catch (error) {
      verdict = errorOf(error)
    }
    if (this.#open.get(id) !== asking) return
    this.#open.delete(id)
    answer(verdict)
  }

  cancel(id: Hash): void {
    this.#open.get(id)?.abort()
    this.#open.delete(id)
  }

  cancelAll(): void {
    for (const id of this.#open.keys()) this.cancel(id)
  }
}
