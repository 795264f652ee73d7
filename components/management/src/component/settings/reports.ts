/**
 * What each node says about its settings. A report is an offer in the directory, because every
 * member may write its own, and a manager then learns of a returning node without polling.
 */
import type { Offer, SharedState } from '@mycelium/component'
import type { RollReport } from '../../core/roll.ts'
import { detailOf } from '../roll/detail.ts'
import { SETTINGS_SERVICE } from './constants.ts'

const NOTES_MAX = 16

export interface SettingsReport extends RollReport {
  /** True if the node runs with the settings of `target`. */
  readonly isCurrent: boolean
  readonly notes: readonly string[]
}

export function offerOf({ target, needsTry, isCurrent, lastTry, notes }: SettingsReport): Offer {
  const details = {
    revision: [String(target)],
    state: [needsTry ? 'needs-try' : isCurrent ? 'current' : 'needs-copy'],
    try: detailOf([lastTry?.id, lastTry?.failure]),
    notes: detailOf(notes.slice(0, NOTES_MAX)),
  }
  return { service: SETTINGS_SERVICE, details }
}

/** Returns the last report of each node. That of an unreachable node may be old. */
export function reportsIn({ directory }: SharedState): ReadonlyMap<string, SettingsReport> {
  return new Map(
    directory.offersOf(SETTINGS_SERVICE).map(({ node, details = {} }) => {
      const { revision = [], state: [state] = [], try: [id, failure] = [], notes = [] } = details
      const report = {
        target: Number(revision[0]),
        needsTry: state === 'needs-try',
        isCurrent: state === 'current',
        lastTry: id === undefined ? undefined : { id, failure },
        notes,
      }
      return [node, report]
    }),
  )
}
