import type { Finding } from '@mycelium/component'
import type { SiteRecord } from '@mycelium/compose/component'
import { troubleOf } from '../core/trouble.ts'
import type { CertificateViews } from './commands.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'

export function certificatesOf({ project, names, checked }: SiteRecord): CertificateViews {
  if (checked === undefined) return [{ project, names, problem: 'it is being issued' }]
  return checked.certificates.map(({ names, server, validUntil, problem }) => ({
    project,
    names,
    server,
    validUntil,
    problem,
  }))
}

export function findingsOf({ sites, clock }: Context): Finding[] {
  const certificates = sites.all.flatMap(({ checked }) => checked?.certificates ?? [])
  // With an alias, all projects share one record.
  const records = new Set(certificates.flatMap(({ leftRecords = [] }) => leftRecords))
  return [
    ...sites.all.flatMap((site) =>
      troubleOf(site, clock.unixMs()).map(({ expiry, ...values }) =>
        expiry === undefined
          ? FINDINGS['https-no-certificate']({ ...values, project: site.project })
          : FINDINGS['https-certificate']({ ...values, project: site.project, expiry }),
      ),
    ),
    ...certificates
      .flatMap(({ unresolved = [] }) => unresolved)
      .map((name) => FINDINGS['https-name-unresolved']({ name })),
    ...[...records].map((record) => FINDINGS['https-record-left']({ record })),
  ]
}
