/**
 * Delegation of I/O to the native fast path. While all replicas are healthy, the owner lets the
 * fast path read, write and flush, and pauses itself. Each replica lends its disk under a loan
 * number until its next request, so no fast-path request can take effect after a later one from the
 * owner or a successor. The fast path acknowledges only what all replicas have, and can report its
 * state at any time without waiting for a replica.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Change } from '../messages.ts'
import type { Delegation, OwnerState } from './owner-state.ts'

/** The fast path's report of what it did during a delegation. */
export interface Account {
  /** The changes that some replica may not have durably, acknowledged or not, in order. */
  readonly changes: readonly Change[]
  /** All regions that were written. */
  readonly regions: readonly number[]
  /** How many of `changes` each replica has confirmed, in the order of the delegation's nodes. */
  readonly copies: readonly {
    readonly applied: number
    readonly durable: number
    /** How long the replica's oldest request has waited. */
    readonly waitedMs: number
  }[]
}

/**
 * Returns the nodes that writes wait for, the local one first, or undefined while the state of any
 * replica is changing.
 */
export function steadyNodes(state: OwnerState): NodeId[] | undefined {
  const isSteady =
    state.proposed === undefined &&
    !state.isVerifying &&
    state.sessions('greeted', 'joining').length === 0 &&
    [...state.peers.values()].every((peer) =>
      peer.session?.phase === 'current'
        ? state.isRecorded(peer) && !peer.session.isFull
        : !state.isRecorded(peer),
    )
  return isSteady ? state.sessions('current').map(({ node }) => node) : undefined
}

/** A delegation that is in force. */
export interface Lent {
  readonly delegation: Delegation
  readonly until: MonotonicMs
  /** The owner's `stalledMs` when it began. */
  readonly stalledMs: number
}

/** Applies the fast path's report, as if the owner had sequenced and sent the changes itself. */
export function settle(state: OwnerState, lent: Lent, account: Account): void {
  const { nodes } = lent.delegation
  const stalledMs = state.stalledMs - lent.stalledMs
  const before = state.log.last
  for (const change of account.changes) state.log.add(change)
  const { regionBytes } = state.config
  for (const region of account.regions)
    state.noteWrite({ offset: region * regionBytes, length: regionBytes })
  for (const peer of state.peers.values()) {
    const copy = account.copies[nodes.indexOf(peer.node)]
    if (copy === undefined) continue
    peer.applied = before + copy.applied
    peer.durable = before + copy.durable
    peer.session?.backdate(Math.max(0, copy.waitedMs - stalledMs))
    for (const [sequence, change] of state.log.after(peer.applied))
      peer.session?.apply(change, sequence)
  }
  // A flush round makes every replica take its disk back and report failed fast-path flushes.
  state.round++
}
