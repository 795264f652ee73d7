import type { Logger } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'

const RETRY_MS_MIN = 250
/** A machine that starts waits so for its API server, and should not be much later than that. */
const RETRY_MS_MAX = 1_000

/** Work that is tried until it is done, and what has kept it from that. */
export class Retries {
  readonly #logger: Logger
  readonly #troubles = new Map<string, string>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  get troubles(): string[] {
    return [...this.#troubles].map(([duty, trouble]) => `${duty}: ${trouble}`)
  }

  /** Rejects only when `signal` aborts. */
  async insist<Result>(
    duty: string,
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
          if (trouble !== this.#troubles.get(duty)) this.#logger.log('debug', duty, { trouble })
          this.#troubles.set(duty, trouble)
        }
        await pause(ms, signal)
      }
    } finally {
      this.#troubles.delete(duty)
    }
  }
}
