import { setTimeout } from 'node:timers/promises'

/** The time between two requests. */
const REQUEST_INTERVAL_MS = 100
/** An answer that takes longer than this is late. */
export const PROMPT_MS = 2_000

/** How long requests waited, each from the time at which it was due. */
export interface Waits {
  readonly requests: number
  /** The requests that waited longer than {@link PROMPT_MS}. */
  readonly late: number
  readonly longestMs: number
}

const NONE: Waits = { requests: 0, late: 0, longestMs: 0 }

/**
 * Sends requests at a fixed rate, without waiting for earlier answers. So a stall counts for every
 * request that it delays. Whoever waits for {@link take} bounds how many may be open.
 */
export class PacedRequests {
  readonly #send: (number: number) => Promise<unknown>
  readonly #now: () => number
  readonly #failed = Promise.withResolvers<never>()
  /** Resolves when all requests that were sent are answered. */
  #answered: Promise<unknown> = Promise.resolve()
  #nextSent = Promise.withResolvers<void>()
  #waits = NONE

  /**
   * @param send - sends the request with this number, from 1 on, and resolves with its answer
   * @param now - the clock, in milliseconds
   */
  constructor(send: (number: number) => Promise<unknown>, now = () => performance.now()) {
    this.#send = send
    this.#now = now
  }

  /** Sends until a request fails or `signal` aborts, and rejects with the reason. */
  async run(signal: AbortSignal): Promise<never> {
    const failed = new AbortController()
    this.#failed.promise.catch(() => {}) // this function rejects with it
    const ended = AbortSignal.any([signal, failed.signal])
    for (let number = 1, dueAt = this.#now(); !ended.aborted; number++) {
      const request = this.#request(number, dueAt).catch((error: unknown) => {
        this.#failed.reject(error)
        failed.abort(error)
      })
      this.#answered = this.#answered.then(() => request)
      this.#nextSent.resolve()
      this.#nextSent = Promise.withResolvers()
      dueAt += REQUEST_INTERVAL_MS
      const pauseMs = dueAt - this.#now()
      if (pauseMs > 0) await setTimeout(pauseMs, undefined, { signal: ended }).catch(() => {})
    }
    this.#failed.reject(ended.reason)
    return await this.#failed.promise
  }

  /**
   * Waits for the answers to one more request and to all before it. Returns the waits since the
   * last call. Rejects like {@link run}.
   */
  async take(): Promise<Waits> {
    await Promise.race([this.#failed.promise, this.#nextSent.promise.then(() => this.#answered)])
    const waits = this.#waits
    this.#waits = NONE
    return waits
  }

  async #request(number: number, dueAt: number): Promise<void> {
    await this.#send(number)
    const waitMs = Math.round(this.#now() - dueAt)
    const { requests, late, longestMs } = this.#waits
    this.#waits = {
      requests: requests + 1,
      late: late + (waitMs > PROMPT_MS ? 1 : 0),
      longestMs: Math.max(longestMs, waitMs),
    }
  }
}
