import type { Change } from '../messages.ts'

/** The changes that some replica may not have durably, numbered from 1. */
export class WriteLog {
  readonly #changes = new Map<number, Change>()
  readonly #blockBytes: number
  #last = 0
  #bytes = 0

  constructor(blockBytes: number) {
    this.#blockBytes = blockBytes
  }

  /** The sequence number of the newest change ever added. */
  get last(): number {
    return this.#last
  }

  /** The size of the log. A change without data counts as one block. */
  get bytes(): number {
    return this.#bytes
  }

  add(change: Change): number {
    this.#changes.set(++this.#last, change)
    this.#bytes += this.#costOf(change)
    return this.#last
  }

  after(sequence: number): (readonly [sequence: number, change: Change])[] {
    return [...this.#changes].filter(([own]) => own > sequence)
  }

  forgetUpTo(sequence: number): void {
    for (const [own, change] of this.#changes) {
      if (own > sequence) return
      this.#changes.delete(own)
      this.#bytes -= this.#costOf(change)
    }
  }

  #costOf(change: Change): number {
    return change.type === 'write' ? change.length : this.#blockBytes
  }
}
