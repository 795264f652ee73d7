/** The result of `drill majority`. Figures that the drill did not reach are null. */
export interface MajorityReport {
  readonly ok: boolean
  readonly accel: string
  /** The TTL of the VM's lease: how long a guest without a standby may answer after a renewal. */
  readonly ttlMs: number
  /** The time from the loss of the majority until the guest's last answer. */
  readonly stopMs: number | null
  /** The number of rows that the database acknowledged as durable. */
  readonly acknowledged: number | null
  /** How many of those were missing after the reboot. */
  readonly missing: number | null
  /** The reasons why the drill failed. */
  readonly failures: readonly string[]
}

/** Formats the report for the terminal. */
export function describeMajority(report: MajorityReport): readonly string[] {
  const { ok, ttlMs, stopMs, acknowledged, missing, failures } = report
  return [
    ...(stopMs === null
      ? []
      : [`the guest fell silent after ${stopMs} ms; its lease was good for ${ttlMs} ms`]),
    ...(missing === null ? [] : [`${acknowledged} rows acknowledged, ${missing} missing`]),
    ok
      ? 'ok: the unguarded guest was silent without a majority, and no row was lost'
      : failures.join('; '),
  ]
}
