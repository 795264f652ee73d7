/** The calls of `submit` and `ready` that wait for a decision, oldest first. */
import { unlessAborted } from '@mycelium/interface/system'
import { COMMAND_BYTES_MAX, SUBMISSIONS_MAX } from '../constants.ts'
import { ConsensusBusyError } from '../errors.ts'
import type { Receipt } from './service-types.ts'

export interface Submission extends PromiseWithResolvers<Receipt<unknown>> {
  /** The command as JSON, or nothing for a call that only waits for a decision. */
  readonly command: string | undefined
}

export class Submissions {
  readonly #waiting = new Set<Submission>()

  get isEmpty(): boolean {
    return this.#waiting.size === 0
  }

  /** Queues a call until it is settled or aborted. */
  async add(
    command: string | undefined,
    signal: AbortSignal | undefined,
  ): Promise<Receipt<unknown>> {
    signal?.throwIfAborted()
    if (this.#waiting.size >= SUBMISSIONS_MAX) {
      throw new ConsensusBusyError(`${SUBMISSIONS_MAX} calls wait already: submit fewer at once`)
    }
    const submission = { ...Promise.withResolvers<Receipt<unknown>>(), command }
    this.#waiting.add(submission)
    try {
      return await unlessAborted(submission.promise, signal)
    } finally {
      this.#waiting.delete(submission)
    }
  }

  /** Returns the oldest calls that fit into one change. */
  oldest(): Submission[] {
    const batch: Submission[] = []
    let bytesLeft = COMMAND_BYTES_MAX + 1
    for (const submission of this.#waiting) {
      bytesLeft -= Buffer.byteLength(submission.command ?? '') + 1
      if (bytesLeft < 0) break
      batch.push(submission)
    }
    return batch
  }

  /** Settles a call. It leaves the queue at once, so that no later change repeats its command. */
  settle(submission: Submission, outcome: Receipt<unknown> | Error): void {
    this.#waiting.delete(submission)
    if (outcome instanceof Error) submission.reject(outcome)
    else submission.resolve(outcome)
  }

  rejectAll(error: Error): void {
    for (const submission of this.#waiting) this.settle(submission, error)
  }
}
