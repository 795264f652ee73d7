import type { ComponentStatus } from '@mycelium/component'
import type { SiteRecord } from '@mycelium/compose/component'
import { troubleOf } from '../core/trouble.ts'
import type { CertificateViews } from './commands.ts'
import type { Context } from './context.ts'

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

export function statusOf({ sites, clock }: Context): ComponentStatus {
  const warnings = sites.all.flatMap((site) =>
    troubleOf(site, clock.unixMs()).map((message) => ({
      ...{ name: 'https-certificate', subject: site.project, message },
      fix: `correct the cause, then: mycelium https renew ${site.project}`,
    })),
  )
  return { fields: {}, warnings }
}
