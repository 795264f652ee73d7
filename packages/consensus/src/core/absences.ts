/**
 * Which members of a log are unreachable, and which of them a new member replaces (ADR 57).
 *
 * A machine that is installed anew joins as a new node. If its former self kept its seat, the next
 * machine to fail would take the quorum away, and with it every way to change the members.
 */
import type { NodeId } from '@mycelium/interface'
import { MEMBERS_MAX } from '../constants.ts'
import { faultsMaxOf } from './members.ts'

/** How long a member is unreachable before it counts as absent. A daemon restarts in less. */
export const ABSENT_MS = 15_000

interface Contact {
  /** When the member became unreachable, or Infinity while it responds. */
  readonly unreachableSince: number
  /** The fewest members that the log has had since the member last answered. */
  readonly membersCountMin: number
}

/** The absences that one node has observed itself. It never relies on another node's report. */
export class Absences {
  #contacts = new Map<NodeId, Contact>()

  /** Records which of the present members answer now. */
  observe(members: readonly NodeId[], isReached: (node: NodeId) => boolean, now: number): void {
    const contactOf = (node: NodeId): Contact => {
      if (isReached(node)) return { unreachableSince: Infinity, membersCountMin: members.length }
      const before = this.#contacts.get(node)
      return {
        unreachableSince: Math.min(before?.unreachableSince ?? now, now),
        membersCountMin: Math.min(before?.membersCountMin ?? Infinity, members.length),
      }
    }
    this.#contacts = new Map(members.map((node) => [node, contactOf(node)]))
  }

  /** The members that have been unreachable for {@link ABSENT_MS}. */
  absent(now: number): NodeId[] {
    return [...this.#contacts]
      .filter(([, { unreachableSince }]) => now - unreachableSince >= ABSENT_MS)
      .map(([node]) => node)
  }

  /**
   * True if `node` is absent, the log has gained a member meanwhile, and the other members tolerate
   * as many faulty nodes as all full nodes would. Without the last condition, whoever can delay
   * honest members could shrink the log until the faulty ones can fork it.
   */
  isReplaced(
    node: NodeId,
    counts: { readonly membersCount: number; readonly fullNodesCount: number },
    now: number,
  ): boolean {
    const { membersCount, fullNodesCount } = counts
    const promised = faultsMaxOf(Math.min(Math.max(membersCount, fullNodesCount), MEMBERS_MAX))
    return (
      this.absent(now).includes(node) &&
      membersCount > (this.#contacts.get(node)?.membersCountMin ?? Infinity) &&
      faultsMaxOf(membersCount - 1) >= promised
    )
  }
}
