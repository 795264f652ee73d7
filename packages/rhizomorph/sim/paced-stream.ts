import type { World } from '@mycelium/simulator'

export interface PacedStreamInit {
  /** The speed in bytes per millisecond. */
  readonly speed: number
  /** The one-way delay, without queueing. */
  readonly delayMs: number
}

/** One direction of a connection of known speed. Writes are queued, and arrive in order. */
export class PacedStream {
  readonly #clock: World['clock']
  readonly #delayMs: number
  readonly #speed: number
  readonly #queue: { readonly bytes: number; readonly arrive: () => void }[] = []
  #isBusy = false
  #isSilent = false
  #holdsUntil = 0

  constructor({ clock }: Pick<World, 'clock'>, init: PacedStreamInit) {
    this.#clock = clock
    this.#speed = init.speed
    this.#delayMs = init.delayMs
  }

  write(bytes: number, arrive: () => void): void {
    this.#queue.push({ bytes, arrive })
    this.#carry()
  }

  /** Silently drops everything from now on. */
  silence(): void {
    this.#isSilent = true
  }

  /** Stalls the stream for `ms`, like a packet loss that only a TCP timeout detects. */
  hold(ms: number): void {
    this.#holdsUntil = this.#clock.now() + ms
  }

  #carry(): void {
    const next = this.#isBusy ? undefined : this.#queue.shift()
    if (next === undefined) return
    this.#isBusy = true
    const leavesAt = Math.max(this.#clock.now(), this.#holdsUntil) + next.bytes / this.#speed
    this.#clock.schedule(leavesAt, () => {
      this.#isBusy = false
      this.#clock.schedule(leavesAt + this.#delayMs, () => {
        if (!this.#isSilent) next.arrive()
      })
      this.#carry()
    })
  }
}
