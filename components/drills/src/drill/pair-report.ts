import { PAIR_FAULTS, type PairFault, type PairTrial, WEATHERS } from './pair-options.ts'
import { describeCalls, medianOf, type PrimaryReport } from './report.ts'

export interface PairOutcome extends PairTrial {
  /** The time until the next acknowledged write. Null if there was none and `status` said why. */
  readonly writeAgainMs: number | null
  /** The status message of the remaining machine. */
  readonly status: string
}

/** The times until the next write, after failures that `status` had said were tolerated. */
interface DeathFigures {
  readonly count: number
  readonly medianMs: number | null
  readonly worstMs: number | null
}

/** The result of a drill of two machines and a witness. `lost` counts acknowledged keys. */
export interface PairReport extends Omit<PrimaryReport, 'nodes' | 'faults' | 'skipped'> {
  readonly faults: readonly PairOutcome[]
  readonly leader: DeathFigures
  readonly follower: DeathFigures
}

/** The faults in which a machine disappears silently. */
const DEATHS: readonly PairFault[] = ['kill', 'freeze', 'unplug', 'turns']

export function figuresOf(faults: readonly PairOutcome[], of: PairTrial['role']): DeathFigures {
  const times = faults
    .filter(({ kind, role }) => role === of && DEATHS.includes(kind))
    .flatMap(({ writeAgainMs }) => writeAgainMs ?? [])
  const count = times.length
  return { count, medianMs: medianOf(times), worstMs: count === 0 ? null : Math.max(...times) }
}

export function describeTrial({ kind, role, place }: PairTrial): string {
  return `${role} ${PAIR_FAULTS[kind]}, witness ${WEATHERS[place]}`
}

export function describePair(report: PairReport): readonly string[] {
  const { ok, faults, leader, follower, lost, problem = '' } = report
  const waited = faults.filter(({ writeAgainMs }) => writeAgainMs === null).length
  const words = ({ count, medianMs, worstMs }: DeathFigures): string =>
    count === 0
      ? '-'
      : `${count} failures, writes after ${medianMs} ms (median), ${worstMs} at worst`
  return [
    `faults     ${faults.length}; in ${waited} nothing was acknowledged, and status said why`,
    `calls      ${describeCalls(report)}${ok ? '; linearizable' : ''}`,
    `leader     ${words(leader)}`,
    `follower   ${words(follower)}`,
    `lost       ${lost}`,
    ok ? 'ok' : `FAILED     ${problem}`,
  ]
}
