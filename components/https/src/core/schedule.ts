/** Decides when certificates are checked and renewed. Times are milliseconds since 1970. */

export const CHECK_INTERVAL_MS = 3_600_000
/** Let's Encrypt allows five failed validations an hour for a name. These delays cause four. */
const RETRY_DELAYS_MS = [60_000, 300_000, 1_800_000]
/** The time between the checks of a name that does not resolve, so that its finding ends soon. */
const UNRESOLVED_INTERVAL_MS = 300_000

export interface Validity {
  readonly validFrom: number
  readonly validUntil: number
}

/** Returns the time at which two thirds of a certificate's lifetime have passed. */
export function renewalTimeOf({ validFrom, validUntil }: Validity): number {
  return validFrom + ((validUntil - validFrom) * 2) / 3
}

export interface CertificateState {
  readonly names: readonly string[]
  readonly validFrom?: number | undefined
  readonly validUntil?: number | undefined
  readonly problem?: string | undefined
  readonly unresolved?: string[] | undefined
  readonly leftRecords?: string[] | undefined
}

export interface SiteState {
  readonly revision: number
  readonly checked?:
    | (Record<'revision' | 'at' | 'failures', number> & {
        readonly certificates: readonly CertificateState[]
        readonly authority?: string | undefined
      })
    | undefined
}

/** Returns when a certificate must be replaced. For a missing one, that time has passed. */
export const dueTimeOf = ({ validFrom = 0, validUntil = 0 }: CertificateState): number =>
  renewalTimeOf({ validFrom, validUntil })

/** @param authority - identifies the network's CA, if the site needs it and this node has it */
export function isCheckDue(
  { revision, checked }: SiteState,
  now: number,
  authority?: string,
): boolean {
  if (checked?.revision !== revision) return true
  if (authority !== undefined && authority !== checked.authority) return true
  const { at, failures, certificates } = checked
  // A check in the future was made by a wrong clock.
  if (Math.abs(now - at) >= CHECK_INTERVAL_MS) return true
  if (failures > 0) return now >= at + (RETRY_DELAYS_MS[failures - 1] ?? CHECK_INTERVAL_MS)
  const isUnresolved = certificates.some(({ unresolved = [] }) => unresolved.length > 0)
  if (isUnresolved && now >= at + UNRESOLVED_INTERVAL_MS) return true
  return certificates.map(dueTimeOf).some((due) => due > at && due <= now)
}
