import type { Clock } from '@mycelium/interface'

/** A command must report within two seconds what it waits for. This leaves time for its startup. */
export const SILENCE_MS_MAX = 1_500

/** Reports what a command is waiting for, once per step, if it has been silent for too long. */
export class WaitNotice implements Disposable {
  readonly #clock: Clock
  readonly #say: (line: string) => void
  #silentSince: number
  #awaited: string | undefined
  #said: string | undefined
  #cancel = (): void => {}

  constructor(clock: Clock, say: (line: string) => void) {
    this.#clock = clock
    this.#say = say
    this.#silentSince = clock.now()
  }

  /**
   * Names the current step.
   * @param what - completes "waiting for"; undefined if silence is normal
   */
  waitFor(what: string | undefined): void {
    // Silence after a reported step is explained, so it does not count for the next.
    const isExplained = this.#said !== undefined && this.#awaited === this.#said
    if (isExplained) this.#silentSince = this.#clock.now()
    this.#awaited = what
    this.#cancel()
    if (what === undefined || what === this.#said) return
    this.#cancel = this.#clock.schedule(this.#silentSince + SILENCE_MS_MAX, () => {
      this.#said = what
      this.say(`waiting for ${what}`)
    })
  }

  /** Prints a progress line, and restarts the silence timer. */
  say(line: string): void {
    this.#silentSince = this.#clock.now()
    this.#say(line)
    this.waitFor(this.#awaited)
  }

  [Symbol.dispose](): void {
    this.waitFor(undefined)
  }
}
