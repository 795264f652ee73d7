import { median } from '../../demo/statistics.ts'
import type { Death } from '../failover-options.ts'

/** Times in milliseconds. */
export interface ProjectDeath {
  readonly how: Death
  /** Of the machine that died. */
  readonly ranGuest: boolean
  readonly heldAddress: boolean
  readonly ledPrimary: boolean
  /** Longest time between two answers on the one connection to the database. */
  readonly clientGapMs: number
  /** From the death until a new connection got the web page. */
  readonly pageMs: number
}

/** Times in milliseconds. What the drill did not come to is null. */
export interface ProjectReport {
  readonly ok: boolean
  /** From the command until all ran, and the other machine had it. */
  readonly deployMs: number | null
  readonly kills: readonly ProjectDeath[]
  /** Longest wait of the database's client while the web service was replaced. */
  readonly updateGapMs: number | null
  /** From the start of both machines, after a power failure, until the page came. */
  readonly rebootMs: number | null
  /** Keys that the database said it has. */
  readonly acknowledged: number | null
  /** Of them, those that it did not have after that. */
  readonly missing: number | null
  /** Why it is not ok. */
  readonly failures: readonly string[]
}

export const inSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

export function partOf({
  ranGuest,
  heldAddress,
}: Pick<ProjectDeath, 'ranGuest' | 'heldAddress'>): string {
  return `${ranGuest ? 'ran the guest' : 'held the copy'}${heldAddress ? ' and the address' : ''}`
}

/** The report for a person. */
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
          `${kills.length} ${kills.length === 1 ? 'death' : 'deaths'} survived`,
          waits('  the open connection', gaps),
          waits('  a new connection', pages),
        ]),
    ok
      ? 'ok: nothing was lost, and the connection outlived the death of either machine'
      : `FAILED: ${failures.join('; ')}`,
  ]
}
