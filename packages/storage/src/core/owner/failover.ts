/** Failover: how a new owner takes over the replicas that the previous owner left. */
import { equalize, markedOn } from './equalize.ts'
import type { OwnerState } from './owner-state.ts'
import type { Procedure } from '../procedures.ts'
import { copyOn } from '../record.ts'
import { anyEnded, type Session } from './session.ts'

/**
 * Recovers the volume. It starts over if the chosen replicas fail while other in-sync replicas,
 * which connected late, are alive.
 */
export function* takeOver(state: OwnerState, isReady: () => boolean): Procedure {
  const isStranded = (): boolean =>
    state.proposed === undefined &&
    state.sessions('greeted', 'current').length === 0 &&
    state.sessions('ahead', 'joining').some((one) => state.isRecorded(one))
  for (;;) {
    yield* recover(state)
    yield () => isReady() || isStranded()
    if (isReady()) return
    state.isRecovered = false
    for (const peer of state.peers.values()) {
      peer.session?.end('broken')
      peer.applied = peer.durable = -1
      peer.isInLog = false
    }
  }
}

/**
 * Synchronizes the replicas that the last owner left. Each in-sync replica has all flushed data, so
 * they all stay in the record meanwhile, and a failure of the source loses nothing.
 */
function* recover(state: OwnerState): Procedure {
  const { record } = state
  const isIntact = ({ node, boot }: Session): boolean => copyOn(record, node)?.boot === boot
  const greeted = (): Session[] => state.sessions('greeted').filter((one) => state.isRecorded(one))
  const isAwaited = (one: Session): boolean =>
    state.isRecorded(one) &&
    state.peers.get(one.node)?.trouble === undefined &&
    state.config.away?.includes(one.node) !== true
  /**
   * A rebooted source may have lost unflushed writes. Record that before its traces are
   * overwritten.
   */
  function* beforeUse(source: Session): Procedure {
    if (isIntact(source)) return
    state.wanted.continuity = record.continuity + 1
    yield () => state.record.continuity === state.wanted.continuity
  }
  const until = state.runMs + state.config.slowMs
  while (!state.isRecovered) {
    yield () =>
      state.proposed === undefined &&
      greeted().length > 0 &&
      (state.runMs >= until || !state.sessions('greeting').some(isAwaited))
    const sources = greeted().sort((one, other) => Number(isIntact(other)) - Number(isIntact(one)))
    if (sources[0]) yield* beforeUse(sources[0])
    if (sources.length > 1) yield* equalize(state, { sources, beforeUse }, yield* markedOn(sources))
    if (anyEnded(sources)) continue
    for (const peer of state.peers.values()) {
      if (peer.session === undefined || !sources.includes(peer.session)) continue
      peer.applied = peer.durable = 0
      peer.isInLog = true
    }
    state.isRecovered = true
  }
}
