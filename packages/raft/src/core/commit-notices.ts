import type { MonotonicMs } from '@mycelium/interface'
import type { Message, RaftId } from './types.ts'

/**
 * So long a notice waits for entries to ride with. Longer spares messages to callers that are
 * further away; shorter lets followers apply the last of a row of entries sooner.
 */
export const NOTICE_WAIT_MS: MonotonicMs = 5

interface Follower {
  /** When the first notice since the last entries was made. */
  noticedAt: MonotonicMs | undefined
  /** The last entries came soon after a notice: the next ones probably will. */
  isInRow: boolean
  held: Message | undefined
}

/**
 * Appends without entries, which tell a commit index. For a caller that proposes one thing after
 * the other they and their answers are half of all messages, and the next entries say the same. So
 * in such a row they wait a moment; after a lone proposal they leave at once. To Raft that is a
 * network that delays or loses them.
 */
export class CommitNotices {
  readonly #followers = new Map<RaftId, Follower>()

  /** When {@link take} has something. */
  get at(): MonotonicMs {
    let at = Infinity
    for (const follower of this.#followers.values()) at = Math.min(at, dueAt(follower))
    return at
  }

  /** @returns what leaves now, of the messages of one turn to one member and what was held */
  pass(to: RaftId, messages: readonly Message[], now: MonotonicMs): readonly Message[] {
    const append = messages.findLast((message) => message.type === 'append')
    const known = this.#followers.get(to)
    const held = known?.held
    if (known !== undefined) known.held = undefined
    if (append === undefined) return held === undefined ? messages : [held, ...messages]
    const follower = known ?? { noticedAt: undefined, isInRow: false, held: undefined }
    this.#followers.set(to, follower)
    if (append.entries.length > 0) {
      follower.isInRow = now - (follower.noticedAt ?? -Infinity) < NOTICE_WAIT_MS
      follower.noticedAt = undefined
      return messages
    }
    follower.noticedAt ??= now
    if (!follower.isInRow || messages.length > 1) return messages
    follower.held = append
    return []
  }

  /** What is held for these is due now. */
  hurry(waits: (id: RaftId) => boolean): void {
    for (const [id, follower] of this.#followers) {
      if (follower.held !== undefined && waits(id)) follower.noticedAt = undefined
    }
  }

  /** Those that have waited in vain. */
  take(now: MonotonicMs): readonly Message[] {
    const due: Message[] = []
    for (const follower of this.#followers.values()) {
      if (follower.held === undefined || now < dueAt(follower)) continue
      due.push(follower.held)
      follower.held = undefined
    }
    return due
  }

  /** All that wait; nothing is remembered of any member. */
  takeAll(): readonly Message[] {
    const all = this.take(Infinity)
    this.#followers.clear()
    return all
  }
}

function dueAt({ held, noticedAt = -Infinity }: Follower): MonotonicMs {
  return held === undefined ? Infinity : noticedAt + NOTICE_WAIT_MS
}
