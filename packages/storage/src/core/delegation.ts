/**
 * While all is well, an owner lends a deputy the right to read, write and flush, and stands still.
 * Each copy lends its disk under one number, until its next request: so nothing of the deputy
 * arrives after anything that the owner, or a successor, sends later. The deputy answers only what
 * all copies have, and can give account at any moment, without waiting for one.
 */
import type { NodeId } from '@mycelium/interface'
import type { Change } from './messages.ts'
import type { Mandate, OwnerState } from './owner-state.ts'

export interface Account {
  /** Those that some copy may not have durably, answered or not, in their order. */
  readonly changes: readonly Change[]
  /** All that were written to. */
  readonly regions: readonly number[]
  /** In the order of the mandate: how many of `changes` each has confirmed. */
  readonly copies: readonly {
    readonly applied: number
    readonly durable: number
    /** For its oldest request. */
    readonly waitedMs: number
  }[]
}

/** Those that answers wait for, the own one first, unless something about a copy is changing. */
export function steadyNodes(state: OwnerState): NodeId[] | undefined {
  const isSteady =
    state.proposed === undefined &&
    state.sessions('greeted', 'joining').length === 0 &&
    [...state.peers.values()].every((peer) =>
      peer.session?.phase === 'current'
        ? state.isRecorded(peer) && !peer.session.isFull
        : !state.isRecorded(peer),
    )
  return isSteady ? state.sessions('current').map(({ node }) => node) : undefined
}

/** Goes on as if the owner had numbered and sent the changes itself. */
export function settle(state: OwnerState, { nodes }: Mandate, account: Account): void {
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
    peer.session?.backdate(copy.waitedMs)
    for (const [sequence, change] of state.log.after(peer.applied))
      peer.session?.apply(change, sequence)
  }
  // Every copy takes its disk back, and says if a flush of the deputy has failed.
  state.round++
}
