import { CHECK_INTERVAL_MS, dueTimeOf, type SiteState } from './schedule.ts'

const DAY_MS = 86_400_000

export interface Trouble {
  /** The first name of the certificate. */
  readonly name: string
  /** A clause such as `has expired`. It is absent if there is no certificate. */
  readonly expiry?: string
  readonly problem: string
}

/**
 * Describes the certificates that are missing, or that were not renewed in time. A failed check of
 * a good certificate is left out, because the project's own state shows its cause.
 */
export function troubleOf({ checked }: SiteState, now: number): Trouble[] {
  const isUnchecked = now > (checked?.at ?? now) + 3 * CHECK_INTERVAL_MS
  return (checked?.certificates ?? []).flatMap((certificate) => {
    const { problem = isUnchecked && 'no full node checks it' } = certificate
    if (!problem || now < dueTimeOf(certificate)) return []
    const {
      names: [name = ''],
      validUntil,
    } = certificate
    return { name, problem, ...(validUntil !== undefined && { expiry: expiryOf(validUntil, now) }) }
  })
}

function expiryOf(validUntil: number, now: number): string {
  if (validUntil <= now) return 'has expired'
  const days = Math.floor((validUntil - now) / DAY_MS)
  return `expires ${days > 1 ? `in ${days} days` : 'within two days'}, and was not renewed`
}
