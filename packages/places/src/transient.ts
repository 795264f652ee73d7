/** The failures that usually pass, and the retries with which a file store outlasts them. */
import { type AbortOptions, type Clock, PlaceUnavailableError } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'

/** The pause before the first retry, which doubles up to the maximum. */
const PAUSE_MS_MIN = 1_000
const PAUSE_MS_MAX = 60_000

/** The system errors of a broken connection, a missing route and a failed lookup. */
const CODES: ReadonlySet<string> = new Set([
  ...['ECONNABORTED', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'ETIMEDOUT'],
  ...['EHOSTDOWN', 'EHOSTUNREACH', 'ENETDOWN', 'ENETUNREACH', 'EAI_AGAIN', 'ENOTFOUND'],
])

/** An `ERR_PLACE_UNAVAILABLE` after which the same call may succeed. */
export class TransientError extends PlaceUnavailableError {
  /** How long the server has asked its clients to wait, if it has. */
  retryAfterMs: number | undefined
}

/** Returns the class of the error that reports a system error with this code. */
export const errorClassOf = (code = ''): typeof PlaceUnavailableError =>
  CODES.has(code) ? TransientError : PlaceUnavailableError

export interface RetriesInit {
  readonly clock: Clock
  readonly retryMs: number
  readonly isKnownToWork: boolean
  /** Ends the pauses when the store is closed. */
  readonly closed: AbortSignal
}

/** Repeats the calls to one store. They must all be idempotent. */
export class Retries {
  readonly #init: RetriesInit
  /** False before the first success and after giving up, so that a dead store fails at once. */
  #isWorking: boolean

  constructor(init: RetriesInit) {
    this.#init = init
    this.#isWorking = init.isKnownToWork
  }

  async run<Result>(call: () => Promise<Result>, { signal }: AbortOptions = {}): Promise<Result> {
    const { clock, retryMs, closed } = this.#init
    let until: number | undefined
    for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
      try {
        const result = await call()
        this.#isWorking = true
        return result
      } catch (error) {
        if (!(error instanceof TransientError)) throw error
        // A server that names a time is alive.
        if (!this.#isWorking && error.retryAfterMs === undefined) throw error
        const waitMs = Math.max(pauseMs, error.retryAfterMs ?? 0)
        until ??= clock.now() + retryMs
        if (clock.now() + waitMs > until) {
          this.#isWorking = false
          throw error
        }
        // After an abort or a disposal, the next call rejects with its reason.
        await pause(waitMs, AbortSignal.any(signal ? [closed, signal] : [closed]), clock)
      }
    }
  }
}
