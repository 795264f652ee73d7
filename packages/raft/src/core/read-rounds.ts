import type { ReadOutcome } from './driver-ports.ts'
import type { LogIndex, ReadState } from './types.ts'

type Settle = (outcome: ReadOutcome) => void

/** Reads that wait; more are dropped. A few bytes each. */
const READS_WAITING_MAX = 65_536
/** Bytes that tell one life of a member from another: 2^-64 that an answer is mistaken. */
export const LIFE_BYTES = 8

/**
 * Linearizable reads of this member, many with one round: while one is under way, what comes
 * waits for the next, which begins when it is answered. Rounds may be lost; then another is begun.
 */
export class ReadRounds {
  /** In the name of each round: an answer to an earlier life knows less than was written since. */
  readonly #life: Uint8Array
  /** Ticks after which a round counts as lost. */
  readonly #lostTicks: number
  /** Asked before the round of that number began, ascending. */
  #asked: { readonly round: number; readonly settles: readonly Settle[] }[] = []
  /** For the next round. */
  #open: Settle[] = []
  /** May be answered when this index is applied. */
  #confirmed: { readonly index: LogIndex; readonly settles: readonly Settle[] }[] = []
  #count = 0
  #round = 0
  /** When the last round began; `undefined`: none is under way. */
  #begunAt: number | undefined

  constructor(life: Uint8Array, lostTicks: number) {
    this.#life = life
    this.#lostTicks = lostTicks
  }

  ask(settle: Settle): void {
    if (this.#count >= READS_WAITING_MAX) return settle('dropped')
    this.#count++
    this.#open.push(settle)
  }

  /** Another leader, or none: what is under way will not be answered. */
  lose(): void {
    this.#begunAt = undefined
  }

  /** The context of a round that is to begin now; `undefined`: none. @param tick - the present */
  begin(tick: number): Uint8Array | undefined {
    if (this.#begunAt !== undefined && tick - this.#begunAt < this.#lostTicks) return undefined
    if (this.#asked.length === 0 && this.#open.length === 0) return undefined
    this.#round++
    if (this.#open.length > 0) this.#asked.push({ round: this.#round, settles: this.#open })
    this.#open = []
    this.#begunAt = tick
    const context = new Uint8Array(LIFE_BYTES + 8)
    context.set(this.#life)
    new DataView(context.buffer).setFloat64(LIFE_BYTES, this.#round)
    return context
  }

  /** An answer, perhaps late: all that was asked before its round began is confirmed. */
  answered({ context, index }: ReadState): void {
    const isOurs =
      context.byteLength === LIFE_BYTES + 8 && this.#life.every((byte, at) => byte === context[at])
    if (!isOurs) return
    const view = new DataView(context.buffer, context.byteOffset, context.byteLength)
    const round = view.getFloat64(LIFE_BYTES)
    while (this.#asked[0] !== undefined && this.#asked[0].round <= round) {
      const settles = this.#asked.shift()?.settles ?? []
      this.#confirmed.push({ index, settles })
    }
    if (this.#asked.length === 0) this.#begunAt = undefined
  }

  /** Everything up to `index` is applied. */
  applied(index: LogIndex): void {
    if (this.#confirmed.length === 0) return
    const due = this.#confirmed.filter((one) => one.index <= index)
    if (due.length === 0) return
    this.#confirmed = this.#confirmed.filter((one) => one.index > index)
    for (const { settles } of due) this.#settle(settles, 'readable')
  }

  /** Drops all that waits. */
  drop(): void {
    const all = [...this.#confirmed, ...this.#asked, { settles: this.#open }]
    this.#confirmed = []
    this.#asked = []
    this.#open = []
    for (const { settles } of all) this.#settle(settles, 'dropped')
  }

  #settle(settles: readonly Settle[], outcome: ReadOutcome): void {
    this.#count -= settles.length
    for (const settle of settles) settle(outcome)
  }
}
