import { bytesOf } from './storage.ts'
import type { Entry, Message, MessageOf, RaftId } from './types.ts'

/** A queued message, into which later ones may be merged. */
interface Slot {
  message: Message
  /** For a merged append, its own copy of the entries. `bytes` is their size. */
  entries: Entry[] | undefined
  bytes: number
}

/**
 * The outgoing messages of one turn, by recipient. Redundant messages are dropped and consecutive
 * appends are merged, so that even in a busy turn a follower gets one append and responds once.
 */
export class Outgoing {
  readonly #appendBytesMax: number
  #slots = new Map<RaftId, Slot[]>()

  constructor(appendBytesMax: number) {
    this.#appendBytesMax = appendBytesMax
  }

  add(message: Message): void {
    const slots = this.#slots.get(message.to)
    if (slots === undefined) {
      this.#slots.set(message.to, [slotOf(message)])
      return
    }
    const at = slots.findLastIndex((one) => one.message.type === message.type)
    const slot = slots[at]
    if (slot === undefined || slot.message.term !== message.term) {
      slots.push(slotOf(message))
    } else if (message.type === 'append') {
      if (!this.#joinAppend(slot, message)) slots.push(slotOf(message))
    } else {
      const both = joined(slot.message, message)
      // Use the later message's position, because it may depend on the messages in between.
      if (both !== undefined) slots.splice(at, 1)
      slots.push(slotOf(both ?? message))
    }
  }

  /** Removes and returns all messages, by recipient. */
  take(): readonly (readonly [RaftId, readonly Message[]])[] {
    if (this.#slots.size === 0) return []
    const taken = [...this.#slots]
    this.#slots = new Map()
    return taken.map(([to, slots]) => [to, slots.map(({ message }) => message)])
  }

  /** Merges `next` into the queued append. Returns false if that is not possible. */
  #joinAppend(slot: Slot, next: MessageOf<'append'>): boolean {
    const before = slot.message
    if (before.type !== 'append') return false
    const last = before.entries.at(-1) ?? before.previous
    if (next.previous.index !== last.index || next.previous.term !== last.term) return false
    if (slot.bytes < 0) slot.bytes = bytesOfAll(before.entries)
    const bytes = slot.bytes + bytesOfAll(next.entries)
    if (bytes > this.#appendBytesMax) return false
    slot.entries ??= [...before.entries]
    for (const entry of next.entries) slot.entries.push(entry)
    slot.bytes = bytes
    const commit = Math.max(before.commit, next.commit)
    slot.message = { ...before, entries: slot.entries, commit }
    return true
  }
}

function slotOf(message: Message): Slot {
  return { message, entries: undefined, bytes: -1 }
}

/** Merges two messages of the same type and term. Returns `undefined` if that is not possible. */
function joined(before: Message, next: Message): Message | undefined {
  switch (next.type) {
    case 'append-response':
      if (before.type !== 'append-response') return undefined
      if (before.rejected !== undefined || next.rejected !== undefined) return undefined
      // Acknowledging an entry of this leader acknowledges all earlier ones.
      return before.index > next.index ? before : next
    case 'heartbeat':
      // A response to the later round also confirms the earlier one.
      if (before.type !== 'heartbeat') return undefined
      return {
        ...next,
        commit: Math.max(before.commit, next.commit),
        round: Math.max(before.round, next.round),
      }
    case 'heartbeat-response':
      if (before.type !== 'heartbeat-response') return undefined
      return before.round > next.round ? before : next
    case 'append':
    case 'vote':
    case 'vote-response':
    case 'pre-vote':
    case 'pre-vote-response':
    case 'snapshot':
    case 'timeout-now':
    case 'transfer-leader':
    case 'propose':
    case 'read-index':
    case 'read-index-response':
      return undefined
  }
}

function bytesOfAll(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + bytesOf(entry), 0)
}
