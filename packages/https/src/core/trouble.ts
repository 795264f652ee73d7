import { type CertificateState, CHECK_INTERVAL_MS, dueTimeOf, type SiteState } from './schedule.ts'

const DAY_MS = 86_400_000

/**
 * Describes the certificates that are missing, or that were not renewed in time. A failed check of
 * a good certificate is left out, because the project's own state shows its cause.
 */
export function troubleOf({ checked }: SiteState, now: number): string[] {
  const isUnchecked = now > (checked?.at ?? now) + 3 * CHECK_INTERVAL_MS
  return (checked?.certificates ?? []).flatMap((certificate) => {
    const { problem = isUnchecked && 'no full node checks it' } = certificate
    return problem && now >= dueTimeOf(certificate)
      ? `${stateOf(certificate, now)}: ${problem}`
      : []
  })
}

function stateOf({ names: [name], validUntil }: CertificateState, now: number): string {
  if (validUntil === undefined) return `${name} has no certificate`
  if (validUntil <= now) return `the certificate of ${name} has expired`
  const days = Math.floor((validUntil - now) / DAY_MS)
  const left = days > 1 ? `in ${days} days` : 'within two days'
  return `the certificate of ${name} expires ${left}, and was not renewed`
}
