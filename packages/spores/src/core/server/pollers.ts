/** The long polls that wait for changes to a range. */
import type { KeyRange, MonotonicMs, Revision } from '@mycelium/interface'
import { POLLERS_MAX } from '../../constants.ts'

interface Poller {
  readonly range: KeyRange
  readonly from: Revision
  readonly until: MonotonicMs
}

interface Due {
  readonly key: number
  readonly range: KeyRange
  readonly from: Revision
}

/** The polls of one range. Each change is matched against the range once, however many wait. */
interface Group {
  readonly range: KeyRange
  readonly keys: Set<number>
}

export class Pollers {
  readonly #includes: (range: KeyRange, key: string) => boolean
  readonly #pollers = new Map<number, Poller>()
  readonly #groups = new Map<string, Group>()
  /** The polls that have changes, each with the first revision that may concern it. */
  readonly #due = new Map<number, Revision>()

  /** @param includes - returns whether a key is in a range */
  constructor(includes: (range: KeyRange, key: string) => boolean) {
    this.#includes = includes
  }

  get count(): number {
    return this.#pollers.size
  }

  /**
   * Adds a poll.
   * @returns false if the limit is reached
   */
  add(key: number, poller: Poller): boolean {
    if (this.#pollers.size >= POLLERS_MAX) return false
    this.#pollers.set(key, poller)
    const name = nameOf(poller.range)
    const group = this.#groups.get(name) ?? { range: poller.range, keys: new Set() }
    group.keys.add(key)
    this.#groups.set(name, group)
    return true
  }

  remove(key: number): void {
    const poller = this.#pollers.get(key)
    if (poller === undefined) return
    this.#pollers.delete(key)
    this.#due.delete(key)
    const name = nameOf(poller.range)
    const group = this.#groups.get(name)
    group?.keys.delete(key)
    if (group?.keys.size === 0) this.#groups.delete(name)
  }

  /** Marks the polls as due whose range includes one of the keys changed in `revision`. */
  changed(keys: Iterable<string>, revision: Revision): void {
    if (this.#groups.size === 0) return
    const names = [...keys]
    for (const { range, keys: members } of this.#groups.values()) {
      if (!names.some((name) => this.#includes(range, name))) continue
      for (const key of members) {
        const poller = this.#pollers.get(key)
        if (poller !== undefined && revision >= poller.from) this.#mark(key, revision)
      }
    }
  }

  /** Marks all polls as due, because anything may have changed from `revision` on. */
  changedAll(revision: Revision): void {
    for (const key of this.#pollers.keys()) this.#mark(key, revision)
  }

  #mark(key: number, revision: Revision): void {
    if (!this.#due.has(key)) this.#due.set(key, revision)
  }

  /** Removes and returns the polls that have changes. Each begins at the first of them. */
  takeDue(): Due[] {
    return this.#take(this.#due.keys())
  }

  /** Removes and returns the polls that have timed out, or that begin before `oldest`. */
  takeLate(now: MonotonicMs, oldest: Revision = 0n): Due[] {
    const late: number[] = []
    // This runs ten times a second, and an iterator would allocate for each poll.
    this.#pollers.forEach(({ until, from }, key) => {
      if (now >= until || from < oldest) late.push(key)
    })
    return late.length === 0 ? [] : this.#take(late)
  }

  #take(keys: Iterable<number>): Due[] {
    const found: Due[] = []
    for (const key of [...keys]) {
      const poller = this.#pollers.get(key)
      if (poller === undefined) continue
      const first = this.#due.get(key) ?? 0n
      found.push({ key, range: poller.range, from: first > poller.from ? first : poller.from })
      this.remove(key)
    }
    return found
  }
}

/** Returns a string that is equal only for equal ranges. */
function nameOf(range: KeyRange): string {
  if ('key' in range) return `k${range.key}`
  if ('prefix' in range) return `p${range.prefix}`
  return `r${range.start.length} ${range.start}${range.end}`
}
