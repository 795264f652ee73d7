import type { Clock } from '@mycelium/interface'

/** A command says within two seconds what it waits for. The rest is left for its start. */
export const SILENCE_MS_MAX = 1_500

/** Says what a command waits for, once for each step, when the command has been silent too long. */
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

  /** @param what - completes "waiting for"; undefined where silence is normal */
  waitFor(what: string | undefined): void {
    // The silence since a step was named is explained.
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

  /** Says a line of progress, which ends the silence. */
  say(line: string): void {
    this.#silentSince = this.#clock.now()
    this.#say(line)
    this.waitFor(this.#awaited)
  }

  [Symbol.dispose](): void {
    this.waitFor(undefined)
  }
}
