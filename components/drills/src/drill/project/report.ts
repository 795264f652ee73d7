import { median } from '../../demo/statistics.ts'
import type { Death } from '../failover-options.ts'

/** One failure that the project survived. */
export interface ProjectDeath {
  readonly how: Death
  /** The roles of the machine that failed. */
  readonly ranGuest: boolean
  readonly heldAddress: boolean
  readonly ledPrimary: boolean
  /** The longest time between two responses on the single database connection. */
  readonly clientGapMs: number
  /** The time from the failure until a new connection got the web page. */
  readonly pageMs: number
}

/** The result of `drill project`. Figures that the drill did not reach are null. */
export interface ProjectReport {
  readonly ok: boolean
  /** The time from the deploy command until the project ran and was protected. */
  readonly deployMs: number | null
  readonly kills: readonly ProjectDeath[]
  /** The longest wait of the database's client while the web service was replaced. */
  readonly updateGapMs: number | null
  /** The time from restoring power to both machines until the page was served. */
  readonly rebootMs: number | null
  /** The number of keys that the database acknowledged. */
  readonly acknowledged: number | null
  /** How many of those were missing at the end. */
  readonly missing: number | null
  /** The reasons why the drill failed. */
  readonly failures: readonly string[]
}

export const inSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

export function partOf({
  ranGuest,
  heldAddress,
}: Pick<ProjectDeath, 'ranGuest' | 'heldAddress'>): string {
  const role = ranGuest ? 'ran the guest' : 'was the standby'
  return heldAddress ? `${role} and held the virtual IP` : role
}

/** Formats the report for the terminal. */
export function describeProject(report: ProjectReport): readonly string[] {
  const { ok, kills, acknowledged, missing, failures } = report
  const waits = (who: string, all: readonly number[]): string =>
    `${who} waited ${inSeconds(median(all))} (median), ${inSeconds(Math.max(...all))} at most`
  const [gaps, pages] = [kills.map((one) => one.clientGapMs), kills.map((one) => one.pageMs)]
  return [
    ...(acknowledged === null ? [] : [`${acknowledged} keys acknowledged, ${missing} missing`]),
    ...(kills.length === 0
      ? []
      : [
          `${kills.length} ${kills.length === 1 ? 'failure' : 'failures'} survived`,
          waits('  the open connection', gaps),
          waits('  a new connection', pages),
        ]),
    ok
      ? 'ok: nothing was lost, and the connection survived the failure of either machine'
      : `FAILED: ${failures.join('; ')}`,
  ]
}
