import type { AccessContext } from '@mycelium/access/component'
import type { NodeContext } from '@mycelium/component'
import type { CertificatesOfProjects, SiteStore } from '@mycelium/compose/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { DomainStore } from './store.ts'

export type HttpsDeps = NodeContext & PrimaryState & AccessContext & CertificatesOfProjects

/** The dependencies that all parts of the component share. */
export interface Context extends HttpsDeps {
  readonly sites: SiteStore
  readonly domains: DomainStore
}
