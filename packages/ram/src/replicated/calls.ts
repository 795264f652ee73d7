import { addAbortListener } from 'node:events'
import { unlessAborted } from '@mycelium/interface/system'
import { BusyError, OutcomeUnknownError } from '../errors.ts'
import { CALLS_WAITING_MAX, UPDATE_PAGES_MAX } from './constants.ts'
import { perform, type Work } from './draft.ts'

interface Call extends Work {
  resolve(result: unknown): void
  reject(reason: unknown): void
}

/** A call that has run, and whose outcome is withheld until the standbys hold what it has seen. */
interface Answer {
  readonly call: Call
  readonly hasChanged: boolean
  deliver(): void
}

/** The updates and reads of one primary, from the call to the answer. */
export class Calls {
  readonly #waiting = new Set<Call>()
  #answers: Answer[] = []

  /** True if calls have run and wait for a checkpoint. */
  get hasAnswers(): boolean {
    return this.#answers.length > 0
  }

  /** Queues a call. After an abort it does not run, unless it has run already. */
  async add(work: Work, signal: AbortSignal | undefined): Promise<unknown> {
    if (this.#waiting.size >= CALLS_WAITING_MAX) {
      throw new BusyError(`${CALLS_WAITING_MAX} calls are already waiting`)
    }
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    const call = { ...work, resolve, reject }
    this.#waiting.add(call)
    using _ = signal && addAbortListener(signal, () => this.#waiting.delete(call))
    return await unlessAborted(promise, signal)
  }

  /** Runs the calls of one checkpoint. No checkpoint may be captured meanwhile. */
  run(memory: Uint8Array): void {
    let changedPages = 0
    // The copy leaves out the calls that these functions add, which might never end.
    for (const call of [...this.#waiting]) {
      if (changedPages >= UPDATE_PAGES_MAX) return
      if (!this.#waiting.delete(call)) continue
      try {
        const { result, pageCount } = perform(call, memory)
        changedPages += pageCount
        this.#answers.push({ call, hasChanged: pageCount > 0, deliver: () => call.resolve(result) })
      } catch (error) {
        this.#answers.push({ call, hasChanged: false, deliver: () => call.reject(error) })
      }
    }
  }

  /** Settles the calls that have run, and returns whether others are waiting. */
  answer(): boolean {
    for (const answer of this.#answers.splice(0)) answer.deliver()
    return this.#waiting.size > 0
  }

  /** Rejects all calls. Those that have changed the memory may still take effect. */
  end(reason: Error): void {
    const text = 'the primary ended before the standbys had confirmed the update'
    for (const { call, hasChanged } of this.#answers.splice(0)) {
      call.reject(hasChanged ? new OutcomeUnknownError(text, { cause: reason }) : reason)
    }
    for (const call of this.#waiting) call.reject(reason)
    this.#waiting.clear()
  }
}
