/** Adds to a replica's status what only a member of a store knows. */
import { LEASE_TTL_MS_MAX } from '@mycelium/lease/core'
import { votersWanted } from '../core/membership/plan-members.ts'
import type { Listing } from '../core/membership/plan-removals.ts'
import { ONE_OF_TWO } from '../core/witness/status-words.ts'
import type { PrimaryStatus } from '../primary/primary-status.ts'
import type { Bootstrap } from './bootstrap.ts'
import type { Roster } from './roster.ts'

const RESTORED = `after a restore, no lock is granted for ${LEASE_TTL_MS_MAX / 1_000} s`

export interface StatusSources {
  readonly bootstrap: Pick<Bootstrap, 'obstacle'>
  readonly roster: Pick<Roster, 'differing' | 'isRemoved' | 'listing' | 'obstacle'>
  /** Aborts if the founding fails. */
  readonly failed: AbortSignal
  /** The voters without which the store accepts no write, if its members can be that many. */
  readonly votersMin: number
}

export function storeStatusOf(
  status: PrimaryStatus,
  { bootstrap, roster, failed, votersMin }: StatusSources,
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
  const summary = status.message.replace('run mycelium kv restore --from-disk', 'call recover()')
  const lack = describeLack(status, roster.listing(), votersMin)
  const clauses = [
    ...(lack === undefined ? [summary] : [summary.replace(ONE_OF_TWO, ''), lack]),
    ...(differing.length > 0 ? [`the list of members differs on ${differing.join(', ')}`] : []),
    ...(obstacle === undefined ? [] : [`ready() waits: ${obstacle}`]),
  ]
  return { ...status, message: clauses.join('; ') }
}

/** Describes the members whose absence keeps a new or restored store from accepting writes. */
function describeLack(
  { view, pair }: PrimaryStatus,
  { staying }: Listing,
  votersMin: number,
): string | undefined {
  if (view === undefined || pair !== undefined) return undefined
  const due = votersWanted(staying.length, votersMin)
  if (view.members.filter(({ role }) => role !== 'learner').length >= due) return undefined
  const missing = staying.filter((one) => !view.members.some(({ node }) => node === one))
  const whom = missing.length === 0 ? '' : `, and it waits for ${missing.join(', ')}`
  return `writes fail until the store has ${due} voters${whom}`
}
