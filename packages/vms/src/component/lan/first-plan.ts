import type { Clock, MonotonicMs } from '@mycelium/interface'
import { Mirror, type MirrorDeps } from '@mycelium/spores'
import { HOUSE_KEY } from './commands.ts'

/** VMs are reached even if the component of the house does not start. */
export const PLAN_MS_MAX = 5_000

/**
 * A gateway that starts must know what is published before it hears guests. Their answers to the
 * house would leave under their own addresses, and a reset would end the connection.
 */
export class FirstPlan implements AsyncDisposable {
  readonly #clock: Clock
  readonly #mirror: Mirror
  #until: MonotonicMs | undefined

  constructor(deps: MirrorDeps) {
    this.#clock = deps.clock
    let isThere = false
    this.#mirror = new Mirror(deps, { prefix: HOUSE_KEY, changed: () => void (isThere = true) })
    void this.#mirror.whole.then(async () => {
      if (!isThere) this.followed()
      await this.#mirror.stop()
    })
  }

  /** The bound counts from the first call. */
  isAwaited(): boolean {
    this.#until ??= this.#clock.now() + PLAN_MS_MAX
    return this.#clock.now() < this.#until
  }

  followed(): void {
    this.#until = -Infinity
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror.stop()
  }
}
