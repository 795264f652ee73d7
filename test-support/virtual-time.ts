/** Advances the virtual clock of a test whose code also uses real files and sockets. */
import { setTimeout } from 'node:timers/promises'

const STEP_MS = 100
/** The virtual time after which a wait fails. */
const WAIT_MS_MAX = 900_000

/** The clock stands still while a file, a connection or a child process is being waited for. */
export class VirtualTime {
  readonly #clock: { now(): number; advance(ms: number): Promise<void> }
  /** The child processes that earlier tests of this process have left behind. */
  #foreignCount = countResources(/Process/)

  constructor(clock: { now(): number; advance(ms: number): Promise<void> }) {
    this.#clock = clock
  }

  async pass(ms: number): Promise<void> {
    for (const end = this.#clock.now() + ms; this.#clock.now() < end;) await this.#step()
  }

  /** Lets time pass until the work has ended, and returns its result. */
  async during<Result>(work: Promise<Result>): Promise<Result> {
    const ended = Promise.allSettled([work])
    const end = this.#clock.now() + WAIT_MS_MAX
    // A command line polls by the real clock, so each step leaves it some time.
    while ((await Promise.race([ended, setTimeout(2)])) === undefined) {
      if (this.#clock.now() >= end) throw new Error(`it has not ended in ${WAIT_MS_MAX} ms`)
      await this.#step()
    }
    return await work
  }

  /** Lets time pass until `check` no longer throws, and returns its result. */
  async until<Result>(check: () => Result | Promise<Result>): Promise<Result> {
    for (const end = this.#clock.now() + WAIT_MS_MAX; ; await this.pass(5 * STEP_MS)) {
      try {
        return await this.during(Promise.resolve().then(check))
      } catch (error) {
        if (this.#clock.now() >= end) throw error
      }
    }
  }

  async #step(): Promise<void> {
    while (this.#isWaiting()) await setTimeout(1)
    await this.#clock.advance(STEP_MS)
  }

  #isWaiting(): boolean {
    const processCount = countResources(/Process/)
    // A foreign process that has ended must not hide a later one of this test.
    this.#foreignCount = Math.min(this.#foreignCount, processCount)
    return countResources(/Req|Connect/) > 0 || processCount > this.#foreignCount
  }
}

function countResources(types: RegExp): number {
  return process.getActiveResourcesInfo().filter((type) => types.test(type)).length
}
