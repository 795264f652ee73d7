/** The result of `mycelium drill backup`. */
export interface BackupReport {
  readonly ok: boolean
  readonly problem?: string
  /** The bytes that each of the two backups uploaded, for all disks together. */
  readonly sentBytes: readonly number[]
  /** The time from `recover` until everything was back. */
  readonly recoveryMs?: number
}

export function describeBackup({
  ok,
  problem,
  sentBytes,
  recoveryMs = 0,
}: BackupReport): readonly string[] {
  if (!ok) return [`FAILED: ${problem}`]
  const sent = sentBytes.map((bytes) => `${(bytes / 2 ** 20).toFixed(1)} MiB`).join(' and ')
  return [
    `the backups sent ${sent}; the recovery took ${Math.round(recoveryMs / 1_000)} s`,
    'ok: the new machines have all that was in the last backup',
  ]
}
