import type { LogStorage } from './storage.ts'
import type { EntryId, Message, RaftId } from './types.ts'

/**
 * A witness: a voter that is not a Raft process. A member responds on its behalf while it has the
 * right to. Raft trusts these responses, so the implementation must ensure that all members
 * together respond as a single voter would. The methods are called within the member's turn.
 */
export interface ThirdVoter {
  /** Returns true if `id` is a witness. A joint configuration may have two. */
  has(id: RaftId): boolean
  /**
   * Handles a message to a witness. The last append or snapshot is delivered again whenever more
   * entries become durable. Snapshots have no data.
   *
   * @param durable - the last entry that is synced to the member's disk
   * @returns the response, or `undefined` if there is none
   */
  step(message: Message, durable: EntryId): Message | undefined
  /** Reports that a message from another member has arrived. */
  heard(from: RaftId): void
}

/** Returns the id of the last durable entry. */
export function durableEnd(storage: Pick<LogStorage, 'lastIndex' | 'term'>): EntryId {
  const index = storage.lastIndex
  return { term: storage.term(index) ?? 0, index }
}

/**
 * Relays messages between a member and its {@link ThirdVoter}. Entries are sent before they are
 * durable, so it redelivers them when they are.
 */
export class WitnessRelay {
  readonly #voter: ThirdVoter
  #sent: Message[] = []
  /** The last append or snapshot sent to each witness. */
  readonly #offers = new Map<RaftId, Message>()
  #durableIndex = 0

  constructor(voter: ThirdVoter) {
    this.#voter = voter
  }

  /** Queues messages for a witness. Returns false if the recipient is not one. */
  take(to: RaftId, messages: readonly Message[]): boolean {
    if (!this.#voter.has(to)) return false
    this.#sent.push(...messages)
    return true
  }

  /** Stops redelivering to witnesses that are no longer members. */
  keepOnly(ids: readonly RaftId[]): void {
    for (const id of this.#offers.keys()) if (!ids.includes(id)) this.#offers.delete(id)
  }

  /** Delivers the queued messages and returns the responses. Call it at the end of a turn. */
  answers(durable: EntryId): readonly Message[] {
    const again = durable.index === this.#durableIndex ? [] : [...this.#offers.values()]
    const sent = this.#sent
    this.#durableIndex = durable.index
    this.#sent = []
    for (const one of sent) {
      if (one.type === 'append' || one.type === 'snapshot') this.#offers.set(one.to, one)
    }
    return [...again, ...sent].flatMap((message) => this.#voter.step(message, durable) ?? [])
  }
}
