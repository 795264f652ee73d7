import { medianOf } from '../report.ts'
import { PROCESS_DEATHS, type ProcessDeath } from './options.ts'

/** One death, with the client's longest wait for a response in each of its phases. */
export interface ProcessKill {
  readonly role: 'follower' | 'leader'
  readonly how: ProcessDeath
  readonly node: string
  /** The wait in the window before the death, which has no fault. */
  readonly usualWaitMs: number
  /** The wait in the window that begins with the death. */
  readonly waitMs: number
  /** The wait while the node returns and catches up. */
  readonly returnWaitMs: number
}

/** The result of `drill process`. Steps that the drill did not reach are null. */
export interface ProcessDrillReport {
  readonly ok: boolean
  readonly windowMs: number
  /** The number of responses over the one connection. */
  readonly responses: number
  readonly kills: readonly ProcessKill[]
  /** The time from a follower's death until its successor had caught up, and the longest wait. */
  readonly replacement: { readonly afterMs: number; readonly waitMs: number } | null
  /** The last count before the power cut, and the first one after it. */
  readonly powerCut: { readonly countBefore: number; readonly countAfter: number } | null
  /** The guarantee that was violated, if any. */
  readonly problem?: string
}

export function describeProcess(report: ProcessDrillReport): readonly string[] {
  const { ok, kills, windowMs, responses, replacement, powerCut, problem = '' } = report
  const row = (name: string, ...cells: readonly string[]): string =>
    name.padEnd(22) + cells.map((cell) => cell.padStart(10)).join('')
  const waits = (
    name: string,
    of: readonly ProcessKill[],
    phase: keyof ProcessKill & `${string}Ms`,
  ): string[] => {
    const all = of.map((kill) => kill[phase])
    return all.length === 0
      ? []
      : [row(name, `${all.length}`, `${medianOf(all)} ms`, `${Math.max(...all)} ms`)]
  }
  const kinds = Map.groupBy(kills, ({ role, how }) => `a ${role} ${PROCESS_DEATHS[how]}`)
  // More windows would have a longer worst wait by chance alone.
  const followers = kills.filter(({ role }) => role === 'follower')
  return [
    row('longest wait while', 'times', 'median', 'worst'),
    ...waits('nothing fails', followers, 'usualWaitMs'),
    ...[...kinds].flatMap(([name, same]) => waits(name, same, 'waitMs')),
    ...waits('the node returns', kills, 'returnWaitMs'),
    `each window with or without a failure lasts ${windowMs} ms`,
    replacement &&
      `a dead replica was replaced after ${replacement.afterMs} ms, ` +
        `and the longest wait was ${replacement.waitMs} ms`,
    powerCut &&
      `the count was ${powerCut.countBefore} before a power cut, ` +
        `and ${powerCut.countAfter} after it`,
    ok
      ? `ok: none of ${responses} responses over one connection was lost or repeated`
      : `FAILED: ${problem}`,
  ].filter((line) => line !== null)
}
