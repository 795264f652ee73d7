import type { AbortOptions, Clock, Defaulted, Logger } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'

export interface ReconcileLoopDeps {
  readonly clock: Clock
  readonly logger: Logger
}

export interface ReconcileLoopInit {
  /** What the loop reconciles, for the log: `volumes`. */
  readonly name: string
  /** The loop ends when this signal aborts. A pass that is running is awaited. */
  readonly signal: AbortSignal
  /**
   * The time from the end of a pass to the start of the next. With `Infinity` only `wake` starts
   * one. A function is asked after each pass.
   */
  readonly intervalMs: number | (() => number)
  /** The time to the next pass after one that failed. @default `intervalMs` */
  readonly retryMs?: number
  /** The time before the first pass. @default 0: `run` starts it synchronously */
  readonly firstDelayMs?: number
  /** How a failed pass is logged. Use `debug` where failures are routine. @default 'warn' */
  readonly failureLevel?: 'debug' | 'warn'
}

/**
 * The background loop of a component. It runs one pass at a time: at an interval, and at once when
 * it is woken. A pass that fails is logged and does not end the loop.
 */
export class ReconcileLoop {
  readonly #deps: ReconcileLoopDeps
  readonly #init: ReconcileLoopInit
  #woken = Promise.withResolvers<void>()
  #passed = Promise.withResolvers<void>()

  constructor(deps: Defaulted<ReconcileLoopDeps>, init: ReconcileLoopInit) {
    this.#deps = withClock(deps)
    this.#init = init
  }

  /** Starts the next pass now. Any number of calls during a pass cause one more pass after it. */
  wake(): void {
    this.#woken.resolve()
  }

  /** Runs passes until the signal aborts, and never rejects. Call it once. */
  async run(reconcile: () => Promise<void> | void): Promise<void> {
    const { signal, name, intervalMs, retryMs, firstDelayMs, failureLevel = 'warn' } = this.#init
    const wake = (): void => this.wake()
    signal.addEventListener('abort', wake)
    if (firstDelayMs) await this.#sleep(firstDelayMs)
    while (!signal.aborted) {
      this.#woken = Promise.withResolvers()
      let delayMs: number | undefined
      try {
        await reconcile()
      } catch (error) {
        delayMs = retryMs
        const fields = { loop: name, error: String(error) }
        if (!signal.aborted) this.#deps.logger.log(failureLevel, 'a reconcile pass failed', fields)
      }
      this.#passed.resolve()
      this.#passed = Promise.withResolvers()
      await this.#sleep(delayMs ?? (typeof intervalMs === 'number' ? intervalMs : intervalMs()))
    }
    signal.removeEventListener('abort', wake)
    this.#passed.resolve()
  }

  /**
   * Waits for a condition, which is checked now and after each pass. Rejects with the reason of
   * `signal`, or of the loop's own signal.
   *
   * @returns false if the condition still does not hold at a check after `withinMs`
   */
  async until(
    holds: () => boolean | Promise<boolean>,
    { signal, withinMs = Infinity }: AbortOptions & { readonly withinMs?: number },
  ): Promise<boolean> {
    const { clock } = this.#deps
    const end = clock.now() + withinMs
    for (;;) {
      signal?.throwIfAborted()
      this.#init.signal.throwIfAborted()
      const passed = this.#passed.promise
      if (await holds()) return true
      if (clock.now() >= end) return false
      await passed
    }
  }

  async #sleep(ms: number): Promise<void> {
    const { clock } = this.#deps
    if (this.#init.signal.aborted) return
    const cancel = ms === Infinity ? undefined : clock.schedule(clock.now() + ms, () => this.wake())
    await this.#woken.promise
    cancel?.()
  }
}
