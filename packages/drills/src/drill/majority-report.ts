/** What a drill without a majority found. What it did not come to is null. */
export interface MajorityReport {
  readonly ok: boolean
  readonly accel: string
  /** Of the VM's lease, in milliseconds: so long its guest may run when nobody renews it. */
  readonly ttlMs: number
  /** From the death of the majority until the guest was stopped, in milliseconds. */
  readonly stopMs: number | null
  /** Rows that the database said are on its disk. */
  readonly acknowledged: number | null
  /** Of them, those that were not there when it had booted again. */
  readonly missing: number | null
  /** Why it is not ok. */
  readonly failures: readonly string[]
}

/** The report for a person. */
export function describeMajority(report: MajorityReport): readonly string[] {
  const { ok, ttlMs, stopMs, acknowledged, missing, failures } = report
  return [
    ...(stopMs === null
      ? []
      : [`the guest was stopped after ${stopMs} ms; its lease was good for ${ttlMs} ms`]),
    ...(missing === null ? [] : [`${acknowledged} rows acknowledged, ${missing} missing`]),
    ok ? 'ok: nobody ran it without a majority, and its disk has all' : failures.join('; '),
  ]
}
