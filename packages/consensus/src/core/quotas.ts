/** Per-sender quotas for pending entries and batch space, so nobody can crowd out another. */
import {
  APPROVALS_BYTES_MAX,
  BATCH_ENTRIES_MAX,
  FOLLOWER_SHARES,
  PENDING_BYTES_MAX,
  PENDING_MAX,
} from '../constants.ts'
import type { Item } from './claim.ts'
import { approvalBytesOf, type Approval } from './messages.ts'

/** The account that all non-members share, in addition to their own. */
export const FOLLOWERS = 'followers'

export class Accounts {
  readonly #used = new Map<string, { readonly count: number; readonly bytes: number }>()

  hasRoom(names: readonly string[], sizeBytes: number): boolean {
    return names.every((name) => {
      const { count = 0, bytes = 0 } = this.#used.get(name) ?? {}
      const shares = name === FOLLOWERS ? FOLLOWER_SHARES : 1
      return count < shares * PENDING_MAX && bytes + sizeBytes <= shares * PENDING_BYTES_MAX
    })
  }

  book(names: readonly string[], sizeBytes: number, sign: 1 | -1): void {
    for (const name of names) {
      const { count = 0, bytes = 0 } = this.#used.get(name) ?? {}
      if (count + sign === 0) this.#used.delete(name)
      else this.#used.set(name, { count: count + sign, bytes: bytes + sign * sizeBytes })
    }
  }
}

/** As many entries, with their approvals, as fit in one message. */
export class Parcel {
  readonly items: Item[] = []
  readonly #approvals = new Set<Approval>()
  #bytesLeft: number
  #approvalBytesLeft = APPROVALS_BYTES_MAX

  constructor(bytesMax: number) {
    this.#bytesLeft = bytesMax
  }

  get approvals(): Approval[] {
    return [...this.#approvals]
  }

  /** Adds an entry, or returns false if it does not fit. The first always fits. */
  add(item: Item, approvals: Iterable<Approval>): boolean {
    if (this.items.length === BATCH_ENTRIES_MAX || item.sizeBytes > this.#bytesLeft) return false
    const further = [...approvals].filter((approval) => !this.#approvals.has(approval))
    const bytes = further.reduce((sum, { body }) => sum + approvalBytesOf(body.ids.length), 0)
    if (bytes > this.#approvalBytesLeft) return false
    this.#bytesLeft -= item.sizeBytes
    this.#approvalBytesLeft -= bytes
    for (const approval of further) this.#approvals.add(approval)
    this.items.push(item)
    return true
  }
}

/** Orders values round-robin: the oldest of each owner, then the second of each, and so on. */
export function inTurns<Value>(
  values: Iterable<Value>,
  ownerOf: (value: Value) => unknown,
): Value[] {
  const counts = new Map<unknown, number>()
  const turns: Value[][] = []
  for (const value of values) {
    const turn = counts.get(ownerOf(value)) ?? 0
    counts.set(ownerOf(value), turn + 1)
    turns[turn] ??= []
    turns[turn].push(value)
  }
  return turns.flat()
}
