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
  return sites.all.flatMap((site) =>
    troubleOf(site, clock.unixMs()).map((trouble) =>
      FINDINGS['https-certificate']({ project: site.project, trouble }),
    ),
  )
}
