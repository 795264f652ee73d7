import type { Death } from './failover-options.ts'

/** Times in milliseconds; null where the guest ran on. */
export interface RebootDeath {
  readonly how: Death
  /** From the death until the lease had ended, and another had it. */
  readonly leaseMs: number | null
  /** From then until QEMU ran there. */
  readonly qemuMs: number | null
  /** From the lease too, until the first commit. */
  readonly commitMs: number | null
}

/** What a drill found whose VM boots again from its volume. What it did not come to is null. */
export interface RebootReport {
  readonly ok: boolean
  readonly accel: string
  /** From its first lease to its first commit, with nothing to recover, in milliseconds. */
  readonly bootMs: number | null
  readonly kills: readonly RebootDeath[]
  /** Rows that the database said are committed. */
  readonly acknowledged: number
  /** Of them, those that were not there after a boot. */
  readonly missing: number
  /** How often a guest ran beside its successor. */
  readonly secondCopies: number
  /** Why it is not ok. */
  readonly failures: readonly string[]
}

/** The report for a person. */
export function describeReboots(report: RebootReport): readonly string[] {
  const { ok, accel, bootMs, kills, acknowledged, missing, failures } = report
  return [
    ...(bootMs === null ? [] : [`ordinary boot (${accel}): first commit after ${bootMs} ms`]),
    ...kills.map((death) => describeDeath(death, bootMs)),
    `${acknowledged} rows committed, ${missing} missing`,
    ok ? 'ok: its disk has all, and no guest ran beside its successor' : failures.join('; '),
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
