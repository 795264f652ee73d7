/** Waits until the shared state responds, and until it has a number of voters. */
import {
  type AbortOptions,
  checkRange,
  type Clock,
  KeyValueClosedError,
  KeyValueCompactedError,
  type KeyValueState,
  KeyValueUnavailableError,
  type NodeId,
  type Revision,
} from '@mycelium/interface'
import { ABORT_OPTIONS, type Shape } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import type { LeaseClient } from '@mycelium/lease'
import type { RaftStatus } from '@mycelium/raft'
import { NOTHING } from './watch-poller.ts'
import { SEARCH_EVERY_MS } from '../constants.ts'
import type { MembersView } from '../core/protocol/model.ts'

/** The most voters that a caller can wait for. */
const VOTERS_LIMIT = 7

export interface ReadyOptions extends AbortOptions {
  /**
   * Also waits until the group has this many voters. With three, what is acknowledged from then on
   * survives the loss of any one disk. The vote of a disk that this node has lost does not count.
   */
  readonly voters?: number
}

export const READY_OPTIONS: Shape<ReadyOptions> = { ...ABORT_OPTIONS, voters: 'number?' }

export interface ReadyDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly state: KeyValueState
  readonly leases: LeaseClient
  members(options: AbortOptions): Promise<MembersView>
  /** Aborts when the node stops. */
  readonly stopped: AbortSignal
  /** Returns the status of this node's replica, if one is open. */
  raft(): Pick<RaftStatus, 'id' | 'membership'> | undefined
}

/** See `Primary.ready`. */
export async function untilReady(deps: ReadyDeps, ready: ReadyOptions): Promise<void> {
  const { voters, signal } = ready
  const options = signal ? { signal } : {}
  if (voters !== undefined) checkRange('voters', voters, [1, VOTERS_LIMIT])
  await untilStateAnswers(deps.state, options)
  await deps.leases.ready(options)
  if (voters === undefined) return
  const ended = signal ? AbortSignal.any([signal, deps.stopped]) : deps.stopped
  for (;;) {
    const view = await deps.members(options).catch((error: unknown) => {
      if (!(error instanceof KeyValueUnavailableError)) throw error
    })
    if (view !== undefined && hasVoters(deps, view, voters)) return
    await pause(SEARCH_EVERY_MS, ended, deps.clock)
    if (deps.stopped.aborted) throw new KeyValueClosedError()
  }
}

/** Returns the newest revision. Unlike a read, it waits without a timeout for a leader. */
export async function untilStateAnswers(
  state: KeyValueState,
  options: AbortOptions,
): Promise<Revision> {
  try {
    for await (const { revision } of state.watch(NOTHING, options)) return revision
  } catch (error) {
    // This node has left its group for another.
    if (error instanceof KeyValueCompactedError) return await untilStateAnswers(state, options)
    throw error
  }
  throw new KeyValueClosedError()
}

/** A vote that this node had with a lost disk does not count, and neither does a joint change. */
function hasVoters(deps: ReadyDeps, view: MembersView, count: number): boolean {
  const raft = deps.raft()
  const voters = view.members.filter(
    ({ role, node, raftId }) => role !== 'learner' && (node !== deps.self || raftId === raft?.id),
  )
  if (voters.length < count) return false
  if (raft === undefined || !voters.some(({ raftId }) => raftId === raft.id)) return true
  return raft.membership.votersOutgoing.length === 0 && raft.membership.voters.includes(raft.id)
}
