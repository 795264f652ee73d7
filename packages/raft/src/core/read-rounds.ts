import type { ReadOutcome } from './driver-ports.ts'
import type { LogIndex, ReadState } from './types.ts'

type Settle = (outcome: ReadOutcome) => void

/** The maximum number of waiting reads, at a few bytes each. More are dropped. */
const READS_WAITING_MAX = 65_536
/** The size of the random id of one run of a member. Two ids collide with probability 2^-64. */
export const RUN_ID_BYTES = 8

/**
 * Batches this member's linearizable reads into ReadIndex rounds. Reads that arrive during a round
 * wait for the next, which starts when the response arrives. A lost round is retried.
 */
export class ReadRounds {
  /** The id of this run, sent with each round. A response to an earlier run could be stale. */
  readonly #runId: Uint8Array
  /** The ticks after which a round counts as lost. */
  readonly #lostTicks: number
  /** The unconfirmed reads, by the first round that started after them, ascending. */
  #asked: { readonly round: number; readonly settles: readonly Settle[] }[] = []
  /** The reads that wait for the next round. */
  #open: Settle[] = []
  /** The confirmed reads, each waiting for its index to be applied. */
  #confirmed: { readonly index: LogIndex; readonly settles: readonly Settle[] }[] = []
  #count = 0
  #round = 0
  /** The tick at which the round in flight started, if there is one. */
  #begunAt: number | undefined

  constructor(runId: Uint8Array, lostTicks: number) {
    this.#runId = runId
    this.#lostTicks = lostTicks
  }

  ask(settle: Settle): void {
    if (this.#count >= READS_WAITING_MAX) return settle('dropped')
    this.#count++
    this.#open.push(settle)
  }

  /** Abandons the round in flight, because the leader has changed. */
  lose(): void {
    this.#begunAt = undefined
  }

  /** Starts a round if one is due at the current `tick`, and returns its context. */
  begin(tick: number): Uint8Array | undefined {
    if (this.#begunAt !== undefined && tick - this.#begunAt < this.#lostTicks) return undefined
    if (this.#asked.length === 0 && this.#open.length === 0) return undefined
    this.#round++
    if (this.#open.length > 0) this.#asked.push({ round: this.#round, settles: this.#open })
    this.#open = []
    this.#begunAt = tick
    const context = new Uint8Array(RUN_ID_BYTES + 8)
    context.set(this.#runId)
    new DataView(context.buffer).setFloat64(RUN_ID_BYTES, this.#round)
    return context
  }

  /** Handles a response, even a late one. It confirms all reads made before its round started. */
  answered({ context, index }: ReadState): void {
    const isOurs =
      context.byteLength === RUN_ID_BYTES + 8 &&
      this.#runId.every((byte, at) => byte === context[at])
    if (!isOurs) return
    const view = new DataView(context.buffer, context.byteOffset, context.byteLength)
    const round = view.getFloat64(RUN_ID_BYTES)
    while (this.#asked[0] !== undefined && this.#asked[0].round <= round) {
      const settles = this.#asked.shift()?.settles ?? []
      this.#confirmed.push({ index, settles })
    }
    if (this.#asked.length === 0) this.#begunAt = undefined
  }

  /** Settles the confirmed reads up to the applied `index`. */
  applied(index: LogIndex): void {
    if (this.#confirmed.length === 0) return
    const due = this.#confirmed.filter((one) => one.index <= index)
    if (due.length === 0) return
    this.#confirmed = this.#confirmed.filter((one) => one.index > index)
    for (const { settles } of due) this.#settle(settles, 'readable')
  }

  /** Drops all waiting reads. */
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
