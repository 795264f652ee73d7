import type { Death } from './failover-options.ts'

/** One failure. The times are null if the guest kept running. */
export interface RebootDeath {
  readonly how: Death
  /** The time from the failure until the next lease was granted. */
  readonly leaseMs: number | null
  /** The time from the grant until QEMU ran. */
  readonly qemuMs: number | null
  /** The time from the grant until the first commit. */
  readonly commitMs: number | null
}

/** The result of a drill whose VM reboots from its volume. Figures not reached are null. */
export interface RebootReport {
  readonly ok: boolean
  readonly accel: string
  /** The time from the first lease to the first commit, with nothing to recover. */
  readonly bootMs: number | null
  readonly kills: readonly RebootDeath[]
  /** The number of rows that the database acknowledged as committed. */
  readonly acknowledged: number
  /** How many of those were missing after a boot. */
  readonly missing: number
  /** How often an old guest ran at the same time as its successor. */
  readonly secondCopies: number
  /** The reasons why the drill failed. */
  readonly failures: readonly string[]
}

/** Formats the report for the terminal. */
export function describeReboots(report: RebootReport): readonly string[] {
  const { ok, accel, bootMs, kills, acknowledged, missing, failures } = report
  return [
    ...(bootMs === null ? [] : [`ordinary boot (${accel}): first commit after ${bootMs} ms`]),
    ...kills.map((death) => describeDeath(death, bootMs)),
    `${acknowledged} rows committed, ${missing} missing`,
    ok ? 'ok: no row was lost, and no guest ran beside its successor' : failures.join('; '),
  ]
}

export function describeDeath(
  { how, leaseMs, qemuMs, commitMs }: RebootDeath,
  bootMs: number | null,
): string {
  if (commitMs === null || bootMs === null) return `${how}: the guest and its connection went on`
  return (
    `${how}: lease over after ${leaseMs} ms; from then QEMU ran in ${qemuMs} ms, first commit in ` +
    `${commitMs} ms, ${(commitMs / bootMs).toFixed(2)} times an ordinary boot`
  )
}
