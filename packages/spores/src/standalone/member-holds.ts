/** The holds that the libraries of one member have on its `ready` and on removals. */
import type { MemberCheck, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'

export class MemberHolds {
  readonly #holds = new Set<{ readonly check: MemberCheck }>()
  #checking: Promise<void> | undefined
  #released: readonly NodeId[] = []
  #obstacle: string | undefined

  /** The leaving members for which the last checks have all passed. */
  get released(): readonly NodeId[] {
    return this.#released
  }

  /** What the last checks wait for. */
  get obstacle(): string | undefined {
    return this.#obstacle
  }

  add(check: MemberCheck): Disposable {
    const hold = { check }
    this.#holds.add(hold)
    this.#released = []
    return { [Symbol.dispose]: () => void this.#holds.delete(hold) }
  }

  /** Runs all checks, or joins the run that is in progress. */
  async check(leaving: readonly NodeId[]): Promise<void> {
    await (this.#checking ??= this.#check(leaving).finally(() => (this.#checking = undefined)))
  }

  /** Discards the last result, because nothing waits for it. */
  reset(): void {
    this.#released = []
    this.#obstacle = undefined
  }

  async #check(leaving: readonly NodeId[]): Promise<void> {
    const obstacles: string[] = []
    // The iteration includes holds that are added meanwhile.
    for (const { check } of this.#holds) {
      try {
        const obstacle = await check(leaving)
        if (obstacle !== undefined) obstacles.push(obstacle)
      } catch (error) {
        obstacles.push(messageOf(error))
      }
    }
    this.#obstacle = obstacles.length === 0 ? undefined : obstacles.join('; ')
    this.#released = obstacles.length === 0 ? leaving : []
  }
}
