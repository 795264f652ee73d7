/** Tells whether a guest's system lacks a package from Debian's security archive. */
import type { UnixMs } from '@mycelium/interface'

/** After a longer gap between checks, an update may have come and moved to the main archive. */
const GAP_MS_MAX = 3 * 86_400_000

/** What an unbroken series of checks has seen. A guest records only a hash of its packages. */
export interface SecurityWatch {
  /** The times of the first and the last check. */
  readonly since: UnixMs
  readonly at: UnixMs
  /** The system's files in the security archive at the last check. */
  readonly files: readonly string[]
  /** When a check has last found a new one. */
  readonly changedAt?: UnixMs | undefined
}

export function watchAfter(
  before: SecurityWatch | undefined,
  files: readonly string[],
  at: UnixMs,
): SecurityWatch {
  if (before === undefined) return { since: at, at, files }
  const since = Math.abs(at - before.at) > GAP_MS_MAX ? at : before.since
  const hasNew = files.some((file) => !before.files.includes(file))
  return { since, at, files, changedAt: hasNew ? at : before.changedAt }
}

/**
 * Returns undefined if the checks do not cover the time since `checkedAt`.
 * @param times - when the guest's packages were the newest, and when the newer ones were found
 */
export function hasSecurityUpdate(
  watch: SecurityWatch | undefined,
  { checkedAt, foundAt }: Record<'checkedAt' | 'foundAt', UnixMs>,
): boolean | undefined {
  if (watch?.changedAt !== undefined && watch.changedAt > checkedAt) return true
  // A node of an older release checks without adding to the series.
  return watch?.at === foundAt && watch.since <= checkedAt ? false : undefined
}

/** Returns the clause that announces a newer system. */
export function newerSystemText(isSecurity: boolean | undefined): string {
  if (isSecurity === false) return 'Debian has fixes for its system, but none for security'
  return `Debian has security updates${isSecurity ? '' : ' or other fixes'} for its system`
}
