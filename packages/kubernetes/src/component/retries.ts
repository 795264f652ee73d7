import type { Logger } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'

const RETRY_MS_MIN = 250
/**
 * The longest backoff. It is short because a starting machine waits for its API server this way.
 */
const RETRY_MS_MAX = 1_000

/** Retries operations until they succeed, and keeps the latest error of each for the status. */
export class Retries {
  readonly #logger: Logger
  readonly #troubles = new Map<string, string>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  get troubles(): string[] {
    return [...this.#troubles].map(([operation, trouble]) => `${operation}: ${trouble}`)
  }

  /** Retries `work` with exponential backoff. Rejects only when `signal` aborts. */
  async retry<Result>(
    operation: string,
    signal: AbortSignal,
    work: () => Promise<Result>,
  ): Promise<Result> {
    try {
      for (let ms = RETRY_MS_MIN; ; ms = Math.min(2 * ms, RETRY_MS_MAX)) {
        signal.throwIfAborted()
        try {
          return await work()
        } catch (error) {
          const trouble = messageOf(error)
          if (trouble !== this.#troubles.get(operation))
            this.#logger.log('debug', operation, { trouble })
          this.#troubles.set(operation, trouble)
        }
        await pause(ms, signal)
      }
    } finally {
      this.#troubles.delete(operation)
    }
  }
}
