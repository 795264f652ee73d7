/**
 * Delays the lease table's replies until the entries that they depend on are durable. No I/O.
 *
 * The delay is per name, so a renewal never waits for the disk because of another lease. Nor
 * does it wait for updates of its own, since it holds with or without them.
 */
import type { LeaseReply } from './lease-messages.ts'
import type { LeaseEntry } from './lease-entry.ts'
import type { LeaseTableEffect } from './table-effects.ts'

/** An effect that is sent to a client. */
export type OutwardEffect = Exclude<LeaseTableEffect, { readonly type: 'persist' }>

interface Held {
  readonly after: number
  readonly effect: OutwardEffect
}

/** Sits between a lease table and the store that persists its entries. */
export class DurableGate {
  // Entries are numbered in write order. Entry n is durable when n <= #durable.
  #numbered = 0
  #durable = 0
  #unwritten: LeaseEntry[] = []
  #held: Held[] = []
  /** The last pending entry of each name, and the last one that changes its holder or token. */
  readonly #lastOfName = new Map<string, { readonly any: number; readonly grant: number }>()

  /** The number of delayed effects. */
  get heldCount(): number {
    return this.#held.length
  }

  get hasUnwritten(): boolean {
    return this.#unwritten.length > 0
  }

  /** Queues the effects of a step, and returns those that may be sent now, in order. */
  push(effects: readonly LeaseTableEffect[]): OutwardEffect[] {
    const ready: OutwardEffect[] = []
    for (const effect of effects) {
      if (effect.type === 'persist') {
        const { name, holder, sequence } = effect.entry
        const any = ++this.#numbered
        const isUpdate = holder !== undefined && sequence > 0
        const grant = isUpdate ? (this.#lastOfName.get(name)?.grant ?? 0) : any
        this.#unwritten.push(effect.entry)
        this.#lastOfName.set(name, { any, grant })
        continue
      }
      const name = effect.type === 'reply' ? effect.name : effect.view.name
      const isRenewal = effect.type === 'reply' && effect.reply.kind === 'renewed'
      const after = this.#lastOfName.get(name)?.[isRenewal ? 'grant' : 'any'] ?? 0
      if (after <= this.#durable) ready.push(effect)
      else this.#held.push({ after, effect })
    }
    return ready
  }

  /** Returns the next batch to write. Call {@link written} or {@link failed} before the next. */
  takeBatch(entriesMax: number): LeaseEntry[] {
    return this.#unwritten.splice(0, entriesMax)
  }

  /** Marks a batch as durable, and returns the effects that may now be sent. */
  written(batch: readonly LeaseEntry[]): OutwardEffect[] {
    this.#durable += batch.length
    const ready = this.#held.filter((held) => held.after <= this.#durable)
    this.#held = this.#held.filter((held) => held.after > this.#durable)
    for (const { name } of batch) {
      if ((this.#lastOfName.get(name)?.any ?? 0) <= this.#durable) this.#lastOfName.delete(name)
    }
    return ready.map(({ effect }) => effect)
  }

  /**
   * Marks a batch, and all entries after it, as failed or of unknown outcome. Replies that depend
   * on them become refusals, and views are dropped.
   *
   * @returns the refusals, and the names that the table must roll back
   */
  failed(
    batch: readonly LeaseEntry[],
    doubt: boolean,
  ): { readonly names: readonly string[]; readonly refusals: readonly OutwardEffect[] } {
    const names = new Set([...batch, ...this.#unwritten].map(({ name }) => name))
    const reply: LeaseReply = { kind: 'refused', why: doubt ? 'doubt' : 'unavailable' }
    const refusals = this.#held.flatMap(({ effect }) =>
      effect.type === 'reply' ? [{ ...effect, reply, mustConfirm: false }] : [],
    )
    this.#unwritten = []
    this.#held = []
    this.#lastOfName.clear()
    this.#durable = this.#numbered
    return { names: [...names], refusals }
  }
}
