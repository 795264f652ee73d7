import type { BulkChannel, Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import { BusyError } from '../errors.ts'
import type { StandbyStatus } from '../primary-types.ts'
import { LATE_POLL_MS, LATE_POLLS } from './constants.ts'

export interface LateStandbysDeps {
  readonly clock: Clock
  readonly standbysMin: number
  standbys(): readonly StandbyStatus[]
  channelOf(member: NodeId): BulkChannel | undefined
}

/**
 * Drops the standbys that delay a checkpoint in silence, once enough others hold it. One that is
 * still receiving is not silent, so a slow link drops nobody. It counts polls and not time, because
 * a stall of this process says nothing about the standby.
 *
 * @returns a function to call when the checkpoint is acknowledged
 */
export function dropLateStandbys(deps: LateStandbysDeps): () => void {
  const { clock } = deps
  const silences = new Map<NodeId, { heardAt: MonotonicMs | undefined; polls: number }>()
  const poll = (): void => {
    cancel = clock.schedule(clock.now() + LATE_POLL_MS, poll)
    const standbys = deps.standbys()
    const holding = standbys.filter(({ phase, isAwaited }) => phase === 'in-sync' && !isAwaited)
    for (const { id } of standbys.filter(({ isAwaited }) => isAwaited)) {
      const channel = deps.channelOf(id)
      const heardAt = channel?.stats().heardAt
      const last = silences.get(id)
      const polls = last !== undefined && last.heardAt === heardAt ? last.polls + 1 : 1
      silences.set(id, { heardAt, polls })
      // The last standby is never dropped, since the primary would then be the only holder.
      if (polls < LATE_POLLS || holding.length < Math.max(1, deps.standbysMin)) continue
      channel?.abort(new BusyError(`the standby ${id} is late, and catches up when it responds`))
    }
  }
  let cancel = clock.schedule(clock.now() + LATE_POLL_MS, poll)
  return () => cancel()
}
