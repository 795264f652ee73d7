/** Decides when a pair needs a new witness voter, and at which witnesses to try one. */
import { OFFER_PATIENCE_MS } from '../../constants.ts'
import type { VoterReport, Trouble } from './pair-standing.ts'

/** How long a witness may be unusable before the next one replaces it. A NAS restarts in less. */
export const WITNESS_AWAY_MS_MAX = 600_000
/** How long records may be missing before it is clear that their holder will not recreate them. */
const RECORDS_LOST_MS = 5_000

/**
 * Returns whether the current witness voter needs replacing, according to both machines' reports.
 */
export function needsReplacement(reports: readonly VoterReport[]): boolean {
  if (isSplit(reports)) return false
  const has = (why: Trouble['why']) => (report: VoterReport) =>
    report.trouble?.why === why && report.troubleMs >= RECORDS_LOST_MS
  return (
    reports.some(has('place-lost')) ||
    // If only one machine finds it empty, it is just not mounted there.
    reports.every(has('place-empty')) ||
    reports.some(({ troubleMs }) => troubleMs >= WITNESS_AWAY_MS_MAX)
  )
}

/**
 * Returns whether each machine has its own copy. Such a voter is removed at once, even unreplaced.
 */
export function isCopied(reports: readonly (VoterReport | undefined)[]): boolean {
  return !isSplit(reports) && reports.some((report) => report?.trouble?.why === 'place-apart')
}

/**
 * After a split brain the voter stays until an operator acts, or the alarm would vanish with it.
 */
function isSplit(reports: readonly (VoterReport | undefined)[]): boolean {
  return reports.some((report) => report?.trouble?.why === 'split')
}

/**
 * Returns the witnesses to try among those that both know: the first, plus one after each timeout.
 */
export function witnessesToTry(search: {
  readonly own: readonly string[]
  readonly theirs: readonly string[]
  readonly searchedMs: number
}): readonly string[] {
  const { own, theirs, searchedMs } = search
  const count = 1 + Math.floor(searchedMs / OFFER_PATIENCE_MS)
  return own.filter((place) => theirs.includes(place)).slice(0, count)
}

/**
 * Returns whether a machine has read record 1 and the other's probe, and could write beside them.
 */
export function isAccepted(report: VoterReport | undefined): boolean {
  return report?.newest !== undefined && report.trouble === undefined && report.probes.isShared
}

/**
 * Returns whether an offer has failed because its record 1 is missing. That record is never created
 * twice under one name.
 */
export function isFailedOffer({ trouble, troubleMs }: VoterReport): boolean {
  const isMissing = trouble?.why === 'place-empty' || trouble?.why === 'place-lost'
  return isMissing && troubleMs >= OFFER_PATIENCE_MS
}
