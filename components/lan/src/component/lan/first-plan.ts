import type { Clock, MonotonicMs } from '@mycelium/interface'
import { Mirror, type MirrorDeps } from '@mycelium/interface/mirror'
import { LAN_KEY } from './commands.ts'

/**
 * The longest wait for the plan, so that VMs are reachable even if the LAN component does not
 * start.
 */
export const PLAN_MS_MAX = 5_000

/**
 * Delays a starting gateway until it knows the published ports. Otherwise the guests' replies to
 * LAN clients would leave untranslated, and the clients would reset their connections.
 */
export class FirstPlan implements AsyncDisposable {
  readonly #clock: Clock
  readonly #mirror: Mirror
  #until: MonotonicMs | undefined

  constructor(deps: MirrorDeps) {
    this.#clock = deps.clock
    let isThere = false
    this.#mirror = new Mirror(deps, { prefix: LAN_KEY, changed: () => void (isThere = true) })
    void this.#mirror.whole.then(async () => {
      if (!isThere) this.followed()
      await this.#mirror.stop()
    })
  }

  /** Returns true while the gateway must wait. The timeout runs from the first call. */
  isAwaited(): boolean {
    this.#until ??= this.#clock.now() + PLAN_MS_MAX
    return this.#clock.now() < this.#until
  }

  /** True until the wait has ended. Unlike {@link isAwaited}, it does not start the timeout. */
  get isPending(): boolean {
    return this.#clock.now() < (this.#until ?? Infinity)
  }

  followed(): void {
    this.#until = -Infinity
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror.stop()
  }
}
