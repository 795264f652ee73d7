import type { LogStorage } from './storage.ts'
import type { EntryId, Message, RaftId } from './types.ts'

/**
 * Voters that are no machines: a member answers for them while it has the right to. Raft believes
 * these answers, so whoever gives them sees to it that all members together answer as one voter
 * would. Called within the member's turn.
 */
export interface ThirdVoter {
  /** Is this one of them? A joint configuration may have two. */
  has(id: RaftId): boolean
  /**
   * What the member sends to one. The last append or snapshot comes again whenever more is durable;
   * a snapshot has no data.
   *
   * @param durable - the last entry that is synchronised on the member's disk
   * @returns the answer; `undefined`: it is silent
   */
  step(message: Message, durable: EntryId): Message | undefined
  /** A message of another member has come. */
  heard(from: RaftId): void
}

/** The last entry of what is durable. */
export function durableEnd(storage: Pick<LogStorage, 'lastIndex' | 'term'>): EntryId {
  const index = storage.lastIndex
  return { term: storage.term(index) ?? 0, index }
}

/** Between a member and its {@link ThirdVoter}: entries leave before they are durable. */
export class ThirdRelay {
  readonly #voter: ThirdVoter
  #sent: Message[] = []
  /** The last append or snapshot to each. */
  readonly #offers = new Map<RaftId, Message>()
  #durableIndex = 0

  constructor(voter: ThirdVoter) {
    this.#voter = voter
  }

  /** False: they are for a machine. */
  take(to: RaftId, messages: readonly Message[]): boolean {
    if (!this.#voter.has(to)) return false
    this.#sent.push(...messages)
    return true
  }

  /** Who is no member any more is asked no more. */
  keepOnly(ids: readonly RaftId[]): void {
    for (const id of this.#offers.keys()) if (!ids.includes(id)) this.#offers.delete(id)
  }

  /** At the end of a turn. */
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
