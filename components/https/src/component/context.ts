import type { AccessContext } from '@mycelium/access/component'
import type { NodeContext, StateService } from '@mycelium/component'
import type { CertificatesOfProjects, SiteStore } from '@mycelium/compose/component'
import type { DomainStore } from './store.ts'

export type HttpsDeps = NodeContext & StateService & AccessContext & CertificatesOfProjects

/** The dependencies that all parts of the component share. */
export interface Context extends HttpsDeps {
  readonly sites: SiteStore
  readonly domains: DomainStore
}
