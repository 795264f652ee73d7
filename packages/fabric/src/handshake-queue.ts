import type { AbortOptions, Clock } from '@mycelium/interface'

/** This many handshakes may always run at once. */
export const HANDSHAKES_MIN = 2
/** While handshakes wait, one more starts after each such interval that was half idle. */
export const IDLE_CHECK_MS = 10

export interface HandshakeQueueDeps {
  readonly clock: Clock
  /** Returns how long the event loop has been idle in all. */
  readonly idleMs: () => number
}

/**
 * Starts handshakes only as fast as the CPU completes them. If a slow or busy machine ran dozens at
 * once, all would time out together and be retried for ever. A handshake that waits for its peer
 * leaves the event loop idle, so it does not hold up the others.
 */
export class HandshakeQueue {
  readonly #deps: HandshakeQueueDeps
  readonly #waiting: (() => void)[] = []
  #running = 0
  #cancelCheck: (() => void) | undefined

  constructor(deps: HandshakeQueueDeps) {
    this.#deps = deps
  }

  /** Runs the handshake in its turn. Rejects with the signal's reason if that aborts earlier. */
  async run<Result>(handshake: () => Promise<Result>, options: AbortOptions = {}): Promise<Result> {
    if (this.#running < HANDSHAKES_MIN) this.#running++
    else await this.#turn(options.signal)
    try {
      return await handshake()
    } finally {
      if (--this.#running < HANDSHAKES_MIN) this.#startNext()
    }
  }

  #turn(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const leave = (): void => {
      signal?.removeEventListener('abort', abort)
      this.#waiting.splice(this.#waiting.indexOf(start), 1)
      this.#arm()
    }
    const start = (): void => {
      this.#running++
      leave()
      resolve()
    }
    const abort = (): void => {
      leave()
      reject(signal?.reason as Error)
    }
    signal?.addEventListener('abort', abort)
    this.#waiting.push(start)
    this.#arm()
    return promise
  }

  /** Starts the newest handshake, because an older one may time out before it completes. */
  #startNext(): void {
    this.#waiting.at(-1)?.()
  }

  /** Keeps a timer pending exactly while handshakes wait. */
  #arm(): void {
    const { clock, idleMs } = this.#deps
    if (this.#waiting.length === 0) {
      this.#cancelCheck?.()
      this.#cancelCheck = undefined
      return
    }
    const [since, idleBefore] = [clock.now(), idleMs()]
    this.#cancelCheck ??= clock.schedule(since + IDLE_CHECK_MS, () => {
      this.#cancelCheck = undefined
      if (idleMs() - idleBefore >= (clock.now() - since) / 2) this.#startNext()
      this.#arm()
    })
  }
}
