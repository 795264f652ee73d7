/** Adds to a replica's status what only a member of a store knows. */
import { LEASE_TTL_MS_MAX } from '@mycelium/lease/core'
import type { PrimaryStatus } from '../primary-status.ts'
import type { Bootstrap } from './bootstrap.ts'
import type { Roster } from './roster.ts'

const RESTORED = `after a restore, no lock is granted for ${LEASE_TTL_MS_MAX / 1_000} s`

export interface StatusSources {
  readonly bootstrap: Pick<Bootstrap, 'obstacle'>
  readonly roster: Pick<Roster, 'differing' | 'isRemoved' | 'obstacle'>
  /** Aborts if the founding fails. */
  readonly failed: AbortSignal
}

export function storeStatusOf(
  status: PrimaryStatus,
  { bootstrap, roster, failed }: StatusSources,
): PrimaryStatus {
  if (failed.aborted) {
    const error = failed.reason as Error
    return { phase: 'failed', isLeader: false, error, message: error.message }
  }
  if (status.phase === 'failed') return status
  if (status.phase === 'client') {
    const message = `the store is not founded yet: ${bootstrap.obstacle}`
    return { phase: 'searching', isLeader: false, message }
  }
  if (roster.isRemoved) {
    const message = 'it is no replica, because it is missing from the lists of members'
    return { phase: 'removed', isLeader: false, message }
  }
  const { differing } = roster
  const obstacle = roster.obstacle ?? (status.awaitsLeases && RESTORED)
  const clauses = [
    status.message.replace('run mycelium kv restore', 'call recover()'),
    ...(differing.length > 0 ? [`the list of members differs on ${differing.join(', ')}`] : []),
    ...(obstacle === undefined ? [] : [`ready() waits: ${obstacle}`]),
  ]
  return { ...status, message: clauses.join('; ') }
}
