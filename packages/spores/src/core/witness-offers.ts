/** When a pair needs a new third voter, and where one is tried. */
import { OFFER_PATIENCE_MS, PLACE_AWAY_MS_MAX, RECORDS_LOST_MS } from '../constants.ts'
import type { SeatReport, Trouble } from './pair-standing.ts'

/** By what both machines say of the one that they have. */
export function isWorn(reports: readonly SeatReport[]): boolean {
  if (isSplit(reports)) return false
  const has = (why: Trouble['why']) => (report: SeatReport) =>
    report.trouble?.why === why && report.troubleMs >= RECORDS_LOST_MS
  return (
    reports.some(has('place-lost')) ||
    // To one alone it is empty when it is not mounted there.
    reports.every(has('place-empty')) ||
    reports.some(({ troubleMs }) => troubleMs >= PLACE_AWAY_MS_MAX)
  )
}

/** Each machine has a copy of it: it goes at once, with or without a successor. */
export function isCopied(reports: readonly (SeatReport | undefined)[]): boolean {
  return !isSplit(reports) && reports.some((report) => report?.trouble?.why === 'place-apart')
}

/** Such a one stays until an operator acts: the alarm would go with it. */
function isSplit(reports: readonly (SeatReport | undefined)[]): boolean {
  return reports.some((report) => report?.trouble?.why === 'split')
}

/** Of the places that both know: the first, and one more each time that patience ends. */
export function placesToTry(search: {
  readonly own: readonly string[]
  readonly theirs: readonly string[]
  readonly searchedMs: number
}): readonly string[] {
  const { own, theirs, searchedMs } = search
  const count = 1 + Math.floor(searchedMs / OFFER_PATIENCE_MS)
  return own.filter((place) => theirs.includes(place)).slice(0, count)
}

/** This machine has read record 1 and the other's probe, and could write beside them. */
export function isAccepted(report: SeatReport | undefined): boolean {
  return report?.newest !== undefined && report.trouble === undefined && report.probes.isShared
}

/** Its record 1 was not made, or is gone: that is never tried twice under one name. */
export function isStillborn({ trouble, troubleMs }: SeatReport): boolean {
  const isMissing = trouble?.why === 'place-empty' || trouble?.why === 'place-lost'
  return isMissing && troubleMs >= OFFER_PATIENCE_MS
}
