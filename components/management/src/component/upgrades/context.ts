import type { Links, NodeContext, WithProgram, WithReleases } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { ArchiveExchange } from '../archive-exchange.ts'
import type { TurnsOfNode } from '../machines/turns.ts'
import type { UpgradeStore } from './store.ts'

export type Deps = NodeContext & PrimaryState & Links & TurnsOfNode & WithReleases & WithProgram

/** What the parts of this component share. */
export interface UpgradesContext extends Deps {
  readonly store: UpgradeStore
  readonly slots: ArchiveExchange
  /** The ids of releases that have been uploaded here, and are not yet in the record. */
  readonly uploads: Set<string>
}
