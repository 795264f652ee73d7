/** What each node says about its release, as an offer in the directory. */
import type { Offer, SharedState } from '@mycelium/component'
import type { RollReport } from '../../core/roll.ts'
import { detailOf } from '../roll/detail.ts'
import { RELEASE_SERVICE } from './constants.ts'

export interface ReleaseReport extends RollReport {
  /** The version that the daemon runs. */
  readonly version: string
  /** True if the program of `target` is on the machine, and has passed its checks. */
  readonly isPrepared: boolean
  /** Why the machine cannot run that program. */
  readonly refusal?: string | undefined
  /** The remedy that the refusal shows. */
  readonly remedy?: string | undefined
}

export function offerOf(report: ReleaseReport): Offer {
  const { target, needsTry, isPrepared, version, lastTry, refusal, remedy } = report
  const details = {
    target: [String(target)],
    state: [needsTry ? (isPrepared ? 'prepared' : 'preparing') : 'current'],
    version: [version],
    try: detailOf([lastTry?.id, lastTry?.failure]),
    refusal: detailOf([refusal, remedy]),
  }
  return { service: RELEASE_SERVICE, details }
}

/** Returns the last report of each node. That of an unreachable node may be old. */
export function reportsIn({ directory }: SharedState): ReadonlyMap<string, ReleaseReport> {
  return new Map(
    directory.offersOf(RELEASE_SERVICE).map(({ node, details = {} }) => {
      const { target = [], state: [state] = [], version: [version = ''] = [] } = details
      const { try: [id, failure] = [], refusal: [refusal, remedy] = [] } = details
      const report = {
        target: Number(target[0]),
        needsTry: state !== 'current',
        isPrepared: state === 'prepared',
        lastTry: id === undefined ? undefined : { id, failure },
      }
      return [node, { ...report, version, refusal, remedy }]
    }),
  )
}
