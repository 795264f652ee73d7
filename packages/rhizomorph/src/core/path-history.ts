import type { MonotonicMs } from '@mycelium/interface'

/** This many broken links within the window make a path unreliable, per the specification. */
const BREAKS = 3
const WINDOW_MS: number = 5 * 60_000

/** Remembers when each path's links broke, so that a new link inherits the path's record. */
export class PathHistory {
  /** The times of each path's latest breaks, oldest first. */
  readonly #breaks = new Map<number, MonotonicMs[]>()

  /** Records that a ready link on the path was lost. */
  broke(path: number, now: MonotonicMs): void {
    const times = this.#breaks.get(path) ?? []
    if (times.push(now) > BREAKS) times.shift()
    this.#breaks.set(path, times)
  }

  /** Until when links over the path count as degraded. */
  unreliableUntil(path: number): MonotonicMs {
    const [first = -Infinity, ...later] = this.#breaks.get(path) ?? []
    return later.length === BREAKS - 1 ? first + WINDOW_MS : -Infinity
  }

  /** Forgets the history of a path whose address has changed. */
  forget(path: number): void {
    this.#breaks.delete(path)
  }
}
