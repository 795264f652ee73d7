import type { Clock } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'

/** How many failed addresses are remembered. A forgotten one delays the fallback again. */
export const FAILED_MAX = 1_024

/**
 * Remembers which peer addresses were unreachable at the last attempt, to decide when to use the
 * WebSocket fallback. All channels share it, so only the first one has to wait.
 */
export class DirectAttempts {
  readonly #clock: Clock
  readonly #patienceMs: number
  /** Oldest first. */
  readonly #failed = new Set<string>()
  readonly #waiting = new Set<(worked?: string) => void>()

  /**
   * @param patienceMs - After this time without a response an address counts as failed, although
   * the attempt continues. A longer time delays the fallback behind a firewall that drops packets;
   * a shorter one gives slow peers needless links.
   */
  constructor(clock: Clock, patienceMs: number) {
    this.#clock = clock
    this.#patienceMs = patienceMs
  }

  /** Whether the address could not be reached when it was last tried. */
  hasFailed(address: string): boolean {
    return this.#failed.has(address)
  }

  /** Connects to the address and records the outcome. */
  async make<Result>(
    address: string,
    connect: () => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    const late = this.#clock.now() + this.#patienceMs
    const cancel = this.#clock.schedule(late, () => this.#fail(address))
    try {
      const result = await connect()
      this.#failed.delete(address)
      this.#notify(address)
      return result
    } catch (error) {
      if (!signal.aborted) this.#fail(address)
      throw error
    } finally {
      cancel()
    }
  }

  /** Waits until all these addresses have failed. Rejects if one works or `signal` aborts. */
  async allFailed(addresses: () => readonly string[], signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const check = (worked?: string): void => {
      const wanted = addresses()
      if (wanted.every((address) => this.#failed.has(address))) return resolve()
      if (worked === undefined || !wanted.includes(worked)) return
      reject(new Error(`${worked} can be reached directly`))
    }
    this.#waiting.add(check)
    check()
    await unlessAborted(promise, signal).finally(() => this.#waiting.delete(check))
  }

  #fail(address: string): void {
    this.#failed.delete(address)
    this.#failed.add(address)
    const [oldest] = this.#failed
    if (this.#failed.size > FAILED_MAX && oldest !== undefined) this.#failed.delete(oldest)
    this.#notify()
  }

  #notify(worked?: string): void {
    for (const check of [...this.#waiting]) check(worked)
  }
}
