import type { LeaseView } from '@mycelium/interface'
import type { LeaseEntry } from './lease-entry.ts'
import type { LeaseRefusal, LeaseReply } from './lease-messages.ts'
import type { RequestKey } from './table-lease.ts'

/**
 * An effect, to be executed in order. A `reply` or `view` for a name may be sent only after every
 * earlier `persist` of that name is durable, except that `renewed` need not wait for updates.
 * `persist` replaces the entry of its name.
 */
export type LeaseTableEffect =
  | { readonly type: 'persist'; readonly entry: LeaseEntry }
  | {
      readonly type: 'reply'
      readonly key: RequestKey
      readonly name: string
      readonly reply: LeaseReply
      /**
       * True if the reply is valid only while this table is still the grantor, and the step
       * persists nothing that would prove it: a renewal, repeated grant, read or refusal. A leader
       * must then confirm its leadership after the step. The sole writer of a disk need not.
       */
      readonly mustConfirm: boolean
    }
  /** A view for a watch. It may be stale, since a watch guarantees only order. */
  | { readonly type: 'view'; readonly key: RequestKey; readonly view: LeaseView }

/** Collects the effects of one step of a lease table, and marks the replies to confirm. */
export class StepEffects {
  readonly list: LeaseTableEffect[] = []
  /** The names that this step persists. */
  readonly #persisted = new Set<string>()

  persist(entry: LeaseEntry): void {
    this.#persisted.add(entry.name)
    this.list.push({ type: 'persist', entry })
  }

  view(key: RequestKey, view: LeaseView): void {
    this.list.push({ type: 'view', key, view })
  }

  refuse(key: RequestKey, name: string, why: LeaseRefusal): void {
    this.reply(key, name, { kind: 'refused', why })
  }

  reply(key: RequestKey, name: string, reply: LeaseReply): void {
    // A refusal for a lease in doubt reveals no state, so there is nothing to confirm.
    const isSilent = reply.kind === 'refused' && reply.why === 'unavailable'
    const mustConfirm = !isSilent && !this.#persisted.has(name)
    this.list.push({ type: 'reply', key, name, reply, mustConfirm })
  }
}
