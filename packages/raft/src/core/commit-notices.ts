import type { MonotonicMs } from '@mycelium/interface'
import type { Message, RaftId } from './types.ts'

/**
 * How long a commit notice waits for entries to carry it. A longer wait saves messages when the
 * proposer is far away; a shorter one lets followers apply the last entry of a burst sooner.
 */
export const NOTICE_WAIT_MS: MonotonicMs = 5

interface Follower {
  /** When the first notice since the last entries was produced. */
  noticedAt: MonotonicMs | undefined
  /** True if the last entries closely followed a notice, so the next ones probably will too. */
  isInBurst: boolean
  held: Message | undefined
}

/**
 * Delays commit notices: empty appends that only carry the commit index. With a client that
 * proposes sequentially, notices and their responses are half of all messages, although the next
 * append carries the same index. So during such a burst they wait briefly; after a single proposal
 * they are sent at once. To Raft this looks like a network that delays or drops them.
 */
export class CommitNotices {
  readonly #followers = new Map<RaftId, Follower>()

  /** The time at which {@link take} next returns a notice. */
  get at(): MonotonicMs {
    let at = Infinity
    for (const follower of this.#followers.values()) at = Math.min(at, dueAt(follower))
    return at
  }

  /** Filters one turn's messages to a member. Returns those to send now, with any held notice. */
  pass(to: RaftId, messages: readonly Message[], now: MonotonicMs): readonly Message[] {
    const append = messages.findLast((message) => message.type === 'append')
    const known = this.#followers.get(to)
    const held = known?.held
    if (known !== undefined) known.held = undefined
    if (append === undefined) return held === undefined ? messages : [held, ...messages]
    const follower = known ?? { noticedAt: undefined, isInBurst: false, held: undefined }
    this.#followers.set(to, follower)
    if (append.entries.length > 0) {
      follower.isInBurst = now - (follower.noticedAt ?? -Infinity) < NOTICE_WAIT_MS
      follower.noticedAt = undefined
      return messages
    }
    follower.noticedAt ??= now
    if (!follower.isInBurst || messages.length > 1) return messages
    follower.held = append
    return []
  }

  /** Makes the held notices of the selected members due at once. */
  hurry(waits: (id: RaftId) => boolean): void {
    for (const [id, follower] of this.#followers) {
      if (follower.held !== undefined && waits(id)) follower.noticedAt = undefined
    }
  }

  /** Removes and returns the notices whose wait has expired. */
  take(now: MonotonicMs): readonly Message[] {
    const due: Message[] = []
    for (const follower of this.#followers.values()) {
      if (follower.held === undefined || now < dueAt(follower)) continue
      due.push(follower.held)
      follower.held = undefined
    }
    return due
  }

  /** Removes and returns all held notices, and forgets all members. */
  takeAll(): readonly Message[] {
    const all = this.take(Infinity)
    this.#followers.clear()
    return all
  }
}

function dueAt({ held, noticedAt = -Infinity }: Follower): MonotonicMs {
  return held === undefined ? Infinity : noticedAt + NOTICE_WAIT_MS
}
